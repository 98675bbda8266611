package outcome

import (
	"context"
	"errors"
)

// Causes of failures.
const (
	// Incomplete is the cause of an answer that the server could not send whole.
	Incomplete = "incomplete"
	// Cancellation is the cause of an attempt that its caller has cancelled. It is the name of gRPC's code.
	Cancellation = "Canceled"
)

// Leaving is the name of [Left] in a plan. That of [Canceled] is [Cancellation].
const Leaving = "left"

// IsCanceled reports whether a context was cancelled. A deadline that has passed is no cancellation.
func IsCanceled(ctx context.Context) bool { return errors.Is(ctx.Err(), context.Canceled) }

// CountLeft counts a whole request as [Left], in addition to its own result.
func (c *Channel) CountLeft(color Color, seed uint32) {
	c.Count(Key{Kind: Left, Color: color}, seed, true, Untimed)
}

// CountCanceledAttempt replaces [Channel.CountAttempt] for an attempt that its caller has cancelled. r.HasFailed is
// the result that earlier versions count, which differs between the adapters. isBlamed is the result that applies.
func (c *Channel) CountCanceledAttempt(r *Request, isBlamed bool) {
	if c.Count(r.Key, r.Seed, r.HasFailed, Untimed) && r.HasFailed {
		c.stream(Key{Retracted, r.Color, r.Name}).failed.Add(1)
	}
	if isBlamed && c.Count(Key{Canceled, r.Color, r.Name}, r.Seed, true, Untimed) {
		c.offerExample(r.Key, Mark{FailedAs, Cancellation}, r)
	}
}

// AsCorrection returns a stream of [Canceled] or [Retracted] as one of attempts that has no requests, and only changes
// the number of failures. It returns other streams as they are. A sum with corrections needs [Counts.Clamp].
func (s Stream) AsCorrection() Stream {
	if s.Kind != Canceled && s.Kind != Retracted {
		return s
	}
	corrected := Stream{Key{Attempt, s.Color, s.Name}, make([]Interval, len(s.Intervals))}
	for i, in := range s.Intervals {
		_, in.Counts = s.asCorrection(in.Counts)
		corrected.Intervals[i] = in
	}
	return corrected
}

func (k Key) asCorrection(c Counts) (Key, Counts) {
	switch k.Kind {
	case Canceled:
		return Key{Attempt, k.Color, k.Name}, Counts{Failed: c.Failed}
	case Retracted:
		return Key{Attempt, k.Color, k.Name}, Counts{Failed: -c.Failed}
	}
	return k, c
}

// Clamp keeps the failures between 0 and all requests. An attempt and its correction may count in successive slots.
func (c *Counts) Clamp() { c.Failed = min(max(c.Failed, 0), c.Ended) }
