package record

import (
	"cmp"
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
	At      time.Time
	Figures message.Message // begins with the service
	Example *cause.Example
}

// storedSuspicion has the figures in English, and with their codes.
type storedSuspicion struct {
	At      time.Time       `yaml:"at"`
	Figures message.Message `yaml:"figures"`
	Codes   message.Coded   `yaml:"text,omitempty"`
	Example *cause.Example  `yaml:"example,omitempty"`
}

// MarshalYAML implements yaml.Marshaler.
func (s Suspicion) MarshalYAML() (any, error) {
	return storedSuspicion{s.At, s.Figures, s.Figures.CodesOnly(), s.Example}, nil
}

// UnmarshalYAML reads the output of [Suspicion.MarshalYAML].
func (s *Suspicion) UnmarshalYAML(decode func(any) error) error {
	var stored storedSuspicion
	err := decode(&stored)
	*s = Suspicion{stored.At, cmp.Or(stored.Codes.Message, stored.Figures), stored.Example}
	return err
}

// maxSuspicions limits the size of the stored release. The last ones stay, because they have led to its result.
const maxSuspicions = 5

// recordSuspicions adds the suspicions that are newer than the stored ones.
func (r *Record) recordSuspicions(found []Suspicion) {
	all := slices.Clip(r.Facts.Suspicions)
	for _, s := range found {
		if len(all) == 0 || s.At.After(all[len(all)-1].At) {
			all = append(all, s)
		}
	}
	r.Facts.Suspicions = all[max(0, len(all)-maxSuspicions):]
}

// CauseOf returns the worst operation behind a finding, with some of its requests; nil if the reports have none.
func (r *Record) CauseOf(f verdict.Finding, table counts.Table) *cause.Cause {
	return r.findCause(table, suspectOf(f))
}
