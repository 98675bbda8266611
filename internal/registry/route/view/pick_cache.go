package view

import "github.com/bluegreen-go/bluegreen/sdk"

// cachedPick is a cached result for requests that carry a decision for the view's channel.
// [sdk.Rules.Decide] is a pure function and uses nothing else of such a request, so the next one
// has the same result. It ignores the lane of a caller, and the service of one without a colour.
type cachedPick[T comparable] struct {
	rules    *sdk.Rules
	caller   sdk.Caller
	channel  string
	revision int64
	result   Picked[T]
}

// cacheSlots is the number of colours, rounded up to a power of two for a cheap remainder.
const cacheSlots = 4

// cachePick caches a result, one for each colour that requests carry. Under the same rules, a result
// for an older decision or another caller does not replace a cached one. Otherwise, alternating
// requests would replace it all the time.
func (v *View[T]) cachePick(rules *sdk.Rules, caller sdk.Caller, carried []sdk.Decision, p Picked[T]) {
	d, found := sdk.Find(carried, p.Decision.Channel)
	if !found || d.Refused {
		return
	}
	last := &v.cachedPicks[d.Color%cacheSlots]
	if a := last.Load(); a == nil || a.rules != rules || a.revision < d.Revision {
		last.Store(&cachedPick[T]{rules, caller, d.Channel, d.Revision, p})
	}
}
