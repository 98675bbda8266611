package record

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// ResultReplaced is the [Summary.Result] of a release that another one has replaced.
const ResultReplaced = "replaced"

// Summary is one line in the list of a channel's releases.
type Summary struct {
	Release string `yaml:"release" json:"release"`
	Stage   string `yaml:"stage,omitempty" json:"stage,omitempty"`
	// Result is [State.StatusText], or "replaced".
	Result string    `yaml:"result" json:"result"`
	By     string    `yaml:"by" json:"by"` // the operator that has begun it
	Began  time.Time `yaml:"began" json:"began"`
	Ended  time.Time `yaml:"ended,omitempty" json:"ended,omitzero"` // zero: it has not ended
	// Why is the reason for the last abort or rollback. Without one, it is the note of the plan.
	Why message.Message `yaml:"why,omitempty" json:"why,omitzero"`
	// Status is that of a release that has not ended; otherwise "".
	Status Status `yaml:"status,omitempty" json:"status,omitempty"`
}

// Summary returns the summary of the release.
func (r *Record) Summary() Summary {
	s := Summary{Release: r.Release(), Stage: r.Stage, Result: r.State.StatusText(), Began: r.StartTime(), Why: message.Text(TruncateReason(r.ParsedPlan().Note))}
	if r.State.Over() {
		s.Ended = r.Since
	}
	for _, c := range r.Log {
		switch c.Input {
		case Begin:
			s.By = c.By
		case Abort, GateBad, Rollback, Abandon:
			s.Why = cmp.Or(c.Why, s.Why)
		case Replace:
			s.Result = ResultReplaced
			s.Ended = c.At
		}
	}
	if s.Ended.IsZero() {
		s.Status = r.State.Status
	}
	return s
}

// IsSameRelease reports whether both summaries describe the same run of a release. Its name alone can repeat.
func (s Summary) IsSameRelease(other Summary) bool {
	return s.Release == other.Release && s.Began.Equal(other.Began)
}
