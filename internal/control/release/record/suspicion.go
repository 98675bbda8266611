package record

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Suspicion is a finding of the verdict without proof, as it was in its first moment. A change of the release would
// interrupt its step, so the log lacks it.
type Suspicion struct {
	At      time.Time      `yaml:"at"`
	Figures string         `yaml:"figures"`        // begins with the service
	Text    message.Coded  `yaml:"text,omitempty"` // Figures with its codes; version 0.8.0 drops it
	Example *cause.Example `yaml:"example,omitempty"`
}

// maxSuspicions limits the size of the stored release. The last ones stay, because they have led to its result.
const maxSuspicions = 5

// Suspicions returns the stored suspicions, oldest first.
func (r *Record) Suspicions() []Suspicion { return r.train.Suspicions }

// RecordSuspicions adds the suspicions that are newer than the stored ones.
func (r *Record) RecordSuspicions(found []Suspicion) {
	all := slices.Clip(r.train.Suspicions)
	for _, s := range found {
		if len(all) == 0 || s.At.After(all[len(all)-1].At) {
			all = append(all, s)
		}
	}
	r.train.Suspicions = all[max(0, len(all)-maxSuspicions):]
}

// CauseOf returns the worst operation behind a finding, with some of its requests; nil if the reports have none.
func (r *Record) CauseOf(f verdict.Finding, table counts.Table) *cause.Cause {
	return r.findCause(table, suspectOf(f))
}
