package monitor

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
)

// NeedsOthers reports whether the next decision may depend on the releases of other channels.
func (s State) NeedsOthers(now time.Time) bool {
	return s.Surge.IsNotable() || s.Episode.Exists() || s.TestsSharedHarm(now)
}

// chargeSurge gives the failures of the present surge to another release, if they have begun with its new code and
// have ended with its abort. A finding against the own code takes that back: the counts cannot tell the two apart.
func (s *State) chargeSurge(in response.Input, a response.Action) {
	if !s.Surge.IsNotable() {
		return
	}
	c := in.Others.LastConvicted
	switch {
	case in.Findings.Has(finding.Worse, finding.FailsPlainly), a.Kind == response.FailGate:
		s.SurgeOwner = response.Culprit{}
	case c.Explains(s.Surge.Since) && c.At.After(s.SurgeOwner.At):
		s.SurgeOwner = c
	}
	s.Tally.Foreign = s.Surge.Before.Foreign
	if owner := s.SurgeOwner; owner.Covers(s.Surge.Since, s.Surge.SeenAt) {
		s.Tally.Foreign = s.Surge.ChargedTo(owner.Channel, owner.Release)
	}
}
