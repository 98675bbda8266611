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
// contains the other. [History.SetClockOffset] keeps only the latter.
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
	// CountsDelivery means that the process counts the scope [WithDelivery]. Versions from 0.9.0 on set it.
	CountsDelivery bool
	// LaterScopes is the number of scopes after [WithDelivery] that the process counts. It is 0 in 0.9.0.
	LaterScopes Scope
	Streams     []Stream

	clockOffset time.Duration // see [History.SetClockOffset]
}

// Scope returns the kinds that the process counts, if its version is supported.
func (h *History) Scope() Scope { return WithDelivery + h.LaterScopes }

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
