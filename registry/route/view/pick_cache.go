package view

import "github.com/bluegreen-go/bluegreen/sdk"

// cachedPick is a cached result for requests that carry a decision for the view's channel.
// [sdk.Rules.Decide] is a pure function and uses nothing else of such a request, so the next one
// has the same result.
type cachedPick[T comparable] struct {
	rules    *sdk.Rules
	caller   sdk.Caller
	channel  string
	revision int64
	result   Picked[T]
}

// lookUpPick returns the cached result for the decisions of a request, or nil if there is none.
func (v *View[T]) lookUpPick(rules *sdk.Rules, caller *sdk.Caller, carried []sdk.Decision) *cachedPick[T] {
	for i := range carried {
		d := &carried[i]
		a := v.cachedPicks[d.Color%3].Load()
		if a != nil && a.rules == rules && a.revision == d.Revision && a.channel == d.Channel && a.caller == *caller && !d.Refused {
			return a
		}
	}
	return nil
}

// cachePick caches a result, one for each colour that requests carry. Under the same rules, a result
// for an older decision or another caller does not replace a cached one. Otherwise, alternating
// requests would replace it all the time.
func (v *View[T]) cachePick(rules *sdk.Rules, caller sdk.Caller, carried []sdk.Decision, p Picked[T]) {
	d, found := sdk.Find(carried, p.Decision.Channel)
	if !found || d.Refused {
		return
	}
	last := &v.cachedPicks[d.Color%3]
	if a := last.Load(); a == nil || a.rules != rules || a.revision < d.Revision {
		last.Store(&cachedPick[T]{rules, caller, d.Channel, d.Revision, p})
	}
}
