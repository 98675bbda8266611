package decide

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
)

// blame follows a fault along the calls between services.
type blame struct {
	*aggregate.Fleet
	state compare.State // of the verdict
}

// orderByCause returns the findings with the verdict's state, their causes and their effects, with the cause first.
func (b blame) orderByCause(candidates []compare.Signal) (found []compare.Signal) {
	for _, f := range candidates {
		isItsEffect := func(effect compare.Signal) bool { return effect.State == b.state && b.mayCause(&f, &effect) }
		if f.State == b.state || slices.ContainsFunc(candidates, isItsEffect) {
			found = append(found, f)
		}
	}
	for i, f := range found {
		found[i].IsPassedOn = slices.ContainsFunc(found, func(cause compare.Signal) bool {
			return b.mayCause(&cause, &f) || b.leavesChannel(&cause, &f)
		})
	}
	if b.state == compare.Worse {
		found = append(found, b.unprovenEffects(found, candidates)...)
	}
	slices.SortStableFunc(found, func(x, y compare.Signal) int {
		return cmp.Or(
			cmp.Compare(x.Origin, y.Origin),
			falseFirst(x.IsPassedOn, y.IsPassedOn),
			falseFirst(x.Limit > 0, y.Limit > 0),
			cmp.Compare(len(b.Service(x.Service).Callees), len(b.Service(y.Service).Callees)),
			cmp.Compare(y.Strength, x.Strength),
		)
	})
	return found
}

// mayCause reports whether one finding may be the cause of another. A cause needs less evidence than its effect: the
// callers have seen the same failures, and one of them reaches the threshold first by chance.
func (b blame) mayCause(cause, effect *compare.Signal) bool {
	switch {
	case !b.Calls(effect.Service, cause.Service) && !b.leavesChannel(cause, effect),
		b.Calls(cause.Service, effect.Service):
		return false
	case cause.Origin != effect.Origin:
		return false
	case cause.State == b.state:
		return true
	case cause.Unit == compare.Processes,
		cause.Result != effect.Result,
		(cause.Limit > 0) != (effect.Limit > 0):
		return false
	}
	return cause.Strength >= effect.Strength/3
}

// leavesChannel reports whether only the cause is in the channel. A service outside it has no new code, so its
// fault comes from the channel even if its calls are unknown.
func (b blame) leavesChannel(cause, effect *compare.Signal) bool {
	return b.Channel.Has(cause.Service) && !b.Channel.Has(effect.Service)
}

// unprovenEffects returns the candidates that show a found fault in a caller, with too little evidence of their own.
// The cause may reach the threshold first, and an abort does not wait for its callers.
func (b blame) unprovenEffects(found, candidates []compare.Signal) (effects []compare.Signal) {
	for _, f := range candidates {
		f.IsPassedOn = slices.ContainsFunc(found, func(cause compare.Signal) bool {
			return b.Calls(f.Service, cause.Service) && f.Subject() == cause.Subject()
		})
		if f.IsPassedOn && !slices.ContainsFunc(found, func(o compare.Signal) bool { return o.Service == f.Service }) {
			effects = append(effects, f)
		}
	}
	return effects
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
