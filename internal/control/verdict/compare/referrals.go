package compare

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// findReferrals returns a signal for each consumer group in which the old code has handled messages that the new code
// could not. One message is enough: without the old code, the next one blocks its queue. The question waits until the
// old code is about to go, so that it does not come before the abort of code that fails many messages.
func (in *Input) findReferrals() (found []Signal) {
	byName := map[string]Signal{}
	for i := range in.Fleet.Reports {
		r := &in.Fleet.Reports[i]
		if r.Identity.Color != in.Fleet.New.Other() || !in.Fleet.Channel.Has(r.Identity.Service) {
			continue
		}
		for _, g := range fleet.GroupStates(r) {
			if g.Referrals.Messages == 0 {
				continue
			}
			name := r.Identity.Service + " " + g.Group + " " + Referred
			s, isKnown := byName[name]
			if !isKnown {
				s = newObservation(Figures{Service: r.Identity.Service, Operation: g.Group, Unit: UnitByKind[outcome.Message]}, Referred, name)
			}
			s.New.Bad += g.Referrals.Messages
			s.Result = max(s.Result, g.Referrals.FirstID) // the same one for each order of the reports
			if !in.IsFinal {
				s.Harm = Masked
			}
			byName[name] = s
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		found = append(found, byName[name])
	}
	return found
}
