package explain

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
)

// markBystanders sets the origin of the signals that come from a bystander. A caller's signal gets the name of
// its cause, so that one decision covers both.
func (x *Explainer) markBystanders(all []compare.Signal) {
	var causes []compare.Signal
	for i := range all {
		if e := &all[i]; x.Fleet.Service(e.Service).IsBystander && e.Measure != compare.Untried { // the plan requires that work
			e.Origin = compare.Bystander
			causes = append(causes, *e)
		}
	}
	for i := range all {
		e := &all[i]
		if e.Origin == compare.Bystander || x.Fleet.Service(e.Service).IsChanged {
			continue
		}
		if k := slices.IndexFunc(causes, func(cause compare.Signal) bool { return x.passesOn(e, &cause) }); k >= 0 {
			e.Origin, e.Name = compare.Bystander, causes[k].Name
			e.Consent = max(e.Consent, causes[k].Consent)
		}
	}
}

// passesOn reports whether the bad requests of a called service account for those of its caller.
func (x *Explainer) passesOn(effect, cause *compare.Signal) bool {
	switch {
	case !x.Fleet.Calls(effect.Service, cause.Service), effect.Unit == compare.Processes, cause.Unit == compare.Processes:
		return false
	case effect.Subject() != cause.Subject() && cause.Measure != compare.Unfinished && cause.Measure != compare.Canceled: // calls that hang have any effect
		return false
	}
	return stats.AccountsFor(cause.New.Bad, excessOf(effect))
}
