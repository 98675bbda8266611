package baseline

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Tally counts the whole requests of a release. Reports have only the newest requests, so a tally may lack those
// of a time without a runner. It is an estimate: a report does not say in which of its slots a request has ended.
type Tally struct {
	Ended  int64        `yaml:"ended,omitempty"`
	Failed int64        `yaml:"failed,omitempty"`
	Left   int64        `yaml:"left,omitempty"`  // see [Level.Left]
	Until  outcome.Slot `yaml:"until,omitempty"` // the first slot that is not counted
	// Foreign is a part of Failed.
	Foreign Foreign `yaml:"foreign,omitempty" json:",omitzero"`
}

// Add returns the tally with the slots that all processes have reported since.
func (t Tally) Add(c Counts) Tally {
	until := t.Until
	for _, in := range c.entries {
		if from, to := max(in.From, t.Until), min(in.To, c.completeUntil); to > from {
			part, length := int64(to-from), int64(in.To-in.From)
			t.Ended, t.Failed, until = t.Ended+in.Ended*part/length, t.Failed+in.Failed*part/length, max(until, to)
		}
	}
	for _, in := range c.left {
		if from, to := max(in.From, t.Until), min(in.To, until); to > from {
			t.Left += in.Ended * int64(to-from) / int64(in.To-in.From)
		}
	}
	t.Until = until
	return t
}

// Newer returns the one of two tallies of a release that has counted up to the later time.
func (t Tally) Newer(other Tally) Tally {
	if other.Until > t.Until || other.Until == t.Until && other.Foreign.Failed > t.Foreign.Failed {
		return other
	}
	return t
}

// MissesRequestsBefore reports whether the reports begin only after the tally has ended.
func (t Tally) MissesRequestsBefore(c Counts) bool {
	return t.Until > 0 && len(c.entries) > 0 && c.firstSlot > t.Until
}

var (
	textTally  = message.Declare("harm.tally", "%d of %d requests failed in the release (estimated)")
	textBefore = message.Declare("harm.tally-before", "%s, and %d of %d in the baseline")
)

// Message returns the failed requests next to those of a baseline; zero without requests. The baseline is too short to
// predict the failures of a whole release.
func (t Tally) Message(baseline Sample) message.Message {
	if t.Ended == 0 {
		return message.Message{}
	}
	text, usual := t.DescribeFailures(), baseline.Of(wholeRequests)
	if usual.Ended > 0 {
		text = textBefore.New(text, usual.Failed, usual.Ended)
	}
	return message.Join(text, Level{Ended: t.Ended, Left: t.Left}.DescribeLeft(usual))
}

// DescribeFailures returns the failed requests alone.
func (t Tally) DescribeFailures() message.Message {
	return t.Foreign.AddTo(textTally.New(t.Failed, t.Ended))
}
