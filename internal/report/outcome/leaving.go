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

// CanceledMeasure is the [Kind.Measure] of [Canceled].
const CanceledMeasure = "canceled"

// IsCanceled reports whether a context was cancelled. A deadline that has passed is no cancellation.
func IsCanceled(ctx context.Context) bool { return errors.Is(ctx.Err(), context.Canceled) }

// CountLeft counts a whole request as [Left], in addition to its own result.
func (c *Channel) CountLeft(color Color, seed uint32) {
	c.Count(Key{Kind: Left, Color: color}, seed, true, Untimed)
}

// CountCanceledAttempt replaces [Channel.CountAttempt] for an attempt that its caller has cancelled. r.HasFailed is
// the adapter's own result, which is taken back. isBlamed is the result that applies.
func (c *Channel) CountCanceledAttempt(r *Request, isBlamed bool) {
	if c.Count(r.Key, r.Seed, r.HasFailed, Untimed) && r.HasFailed {
		c.stream(Key{Retracted, r.Color, r.Name}).failed.Add(1)
	}
	if isBlamed && c.Count(Key{Canceled, r.Color, r.Name}, r.Seed, true, Untimed) {
		c.offerExample(r.Key, Mark{FailedAs, Cancellation}, r)
	}
}
