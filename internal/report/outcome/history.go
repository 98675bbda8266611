package outcome

import "time"

// Slot is the number of a period of [SlotLength] since 1970.
type Slot int64

// SlotLength is the length of the shortest interval.
const SlotLength = 5 * time.Second

// SlotOf returns the slot that contains a time.
func SlotOf(t time.Time) Slot { return Slot(t.Unix() / int64(SlotLength/time.Second)) }

// Time returns the time at which the slot begins.
func (s Slot) Time() time.Time { return time.Unix(int64(s)*int64(SlotLength/time.Second), 0) }

// Kind says what a [Stream] counts.
type Kind uint8

// The kinds. Their numbers are part of the report's format.
const (
	// Call is a call that a service of the channel has served for a caller with the SDK. The name
	// is that of the method.
	Call Kind = iota
	// Entry is a whole request in the process that has decided its colour.
	Entry
	// Message is a message in a handler. The name is that of the base group.
	Message
	// Job is a run of a job's shard. The name is that of the job.
	Job
	// Attempt is one attempt of a call, as its caller has seen it. The name is that of the called
	// service. Attempts show a service that hangs or has crashed, and so reports nothing.
	Attempt
	// Log is a logged error. It always counts as failed.
	Log

	// The outer kinds count what earlier versions do not see: requests that middleware has ended, answers that
	// came too late, and streams that have failed after they were opened. Earlier readers skip these kinds.
	// So the release that updates the SDK compares the same requests on both colours.
	outerCall
	outerEntry
	outerAttempt

	// The cut kinds count answers that the server could not send whole. They always count as failed. Earlier
	// versions take them for successes, and earlier readers skip these kinds.
	cutCall
	cutEntry
	cutAttempt

	// The next three kinds mark requests that another kind has counted too, as earlier versions do. So earlier readers
	// lose nothing. They always count as failed.

	// Left is an [Entry] whose client has left before the answer began. It has no name.
	Left
	// Canceled is an [Attempt] that its caller has cancelled, and that counts against the called service.
	Canceled
	// Retracted is an [Attempt] that has counted as failed only because its caller has cancelled it.
	Retracted

	// The midway kinds count the cut answers that only a process with [History.CountsMidway] notices: a body without a
	// length that meets its write deadline, and one that is too long for HTTP/2. They also count the attempt of an entry
	// whose own answer is cut. Earlier readers skip these kinds.
	midwayCall
	midwayEntry
	midwayAttempt

	kindCount
)

// Outer returns the kind that counts the outer results of a [Call], an [Entry] or an [Attempt]. It returns
// other kinds as they are.
func (k Kind) Outer() Kind {
	switch k {
	case Call:
		return outerCall
	case Entry:
		return outerEntry
	case Attempt:
		return outerAttempt
	}
	return k
}

// Cut is like [Kind.Outer] for answers that the server could not send whole.
func (k Kind) Cut() Kind {
	switch k.Base() {
	case Call:
		return cutCall
	case Entry:
		return cutEntry
	case Attempt:
		return cutAttempt
	}
	return k
}

// Midway is like [Kind.Cut] for the answers that earlier versions do not take for cut.
func (k Kind) Midway() Kind {
	switch k.Base() {
	case Call:
		return midwayCall
	case Entry:
		return midwayEntry
	case Attempt:
		return midwayAttempt
	}
	return k
}

// Base reverses [Kind.Outer], [Kind.Cut] and [Kind.Midway].
func (k Kind) Base() Kind {
	switch k {
	case outerCall, cutCall, midwayCall:
		return Call
	case outerEntry, cutEntry, midwayEntry:
		return Entry
	case outerAttempt, cutAttempt, midwayAttempt:
		return Attempt
	}
	return k
}

// IsOuter reports whether k counts outer results.
func (k Kind) IsOuter() bool { return outerCall <= k && k <= outerAttempt }

// IsCut reports whether k counts answers that the server could not send whole.
func (k Kind) IsCut() bool { return cutCall <= k && k <= cutAttempt || k.IsMidway() }

// IsMidway reports whether only a process with [History.CountsMidway] counts k.
func (k Kind) IsMidway() bool { return midwayCall <= k && k <= midwayAttempt }

// Among returns the kind of the requests among which those of k are the bad ones. It returns k if that counts
// good requests too.
func (k Kind) Among() Kind {
	switch {
	case k == Left:
		return Entry
	case k == Canceled, k == Retracted:
		return Attempt
	case k.IsCut():
		return k.Base()
	}
	return k
}

// Color has the values of sdk.Color.
type Color = uint8

// colorCount is the length of an array with a [Color] as its index.
const colorCount = 3

// Key identifies a [Stream] in one process.
type Key struct {
	Kind  Kind
	Color Color
	Name  string // "": all operations without a stream of their own
}

// Counts describes a set of requests.
type Counts struct {
	Ended     int64     // all requests
	Failed    int64     // the part of Ended that has failed
	Latencies Histogram // a sample of the requests that have not failed
}

// Add adds other counts. It does not keep or change their memory.
func (c *Counts) Add(other Counts) {
	c.Ended, c.Failed = c.Ended+other.Ended, c.Failed+other.Failed
	c.Latencies.Add(other.Latencies)
}

// Interval contains the requests that have ended from the slot From until before the slot To. Its
// length is a power of two, and From is a multiple of the length. So if two intervals overlap, one
// contains the other.
type Interval struct {
	From, To Slot
	Counts
}

// Stream contains the requests of one operation on one colour.
type Stream struct {
	Key
	Intervals []Interval // oldest first; without empty ones
}

// History is what one process has counted in one channel since the release began.
type History struct {
	// CompleteUntil is the time up to which the history is complete.
	CompleteUntil time.Time
	// MaxReportInterval is the longest time between two reports of a process that has new counts.
	MaxReportInterval time.Duration
	// ReopenedSlot is the slot in which the process last saw a colour return from the stage out; 0 if it
	// has not seen that. The history has no earlier counts of the colour.
	ReopenedSlot [colorCount]Slot
	// IsCut means that old intervals are missing. A reader that keeps them uses [History.Extend].
	IsCut bool
	// IsBrief is [Limit.IsBrief].
	IsBrief bool
	// CountsDelivery means that the process counts all kinds before the midway kinds. Versions from 0.9.0 on set it.
	CountsDelivery bool
	// CountsMidway means that the process counts the midway kinds.
	CountsMidway bool
	Streams      []Stream
}

// minIntervalAgeFactor is the least age of an interval, as a multiple of its length.
const minIntervalAgeFactor = 4

// intervalOf returns the interval that contains a slot while now is the present one.
func intervalOf(s, now Slot) (from, to Slot) {
	length := Slot(1)
	for next := 2 * length; now-(s-s%next+next) >= minIntervalAgeFactor*next; next *= 2 {
		length = next
	}
	return s - s%length, s - s%length + length
}

// mergeOldIntervals joins the intervals that have become old enough. It uses the memory of its argument.
func mergeOldIntervals(intervals []Interval, now Slot) []Interval {
	joined := intervals[:0]
	for _, in := range intervals {
		if from, to := intervalOf(in.From, now); to-from > in.To-in.From {
			in.From, in.To = from, to
		}
		if last := len(joined) - 1; last >= 0 && in.From < joined[last].To {
			joined[last].Add(in.Counts)
		} else {
			joined = append(joined, in)
		}
	}
	return joined
}
