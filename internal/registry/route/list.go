package route

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// List contains the instances that a caller sees under one name of the registry. The zero List has
// received no instances yet. Its methods may be called concurrently.
type List[T comparable] struct {
	view atomic.Pointer[view.View[T]]

	mu                   sync.Mutex
	name, defaultService string                // see [List.Expect]
	seenServices         map[string]bool       // services that have had an instance; true: one of them had a colour
	listedColors         map[serviceColor]bool // colours that the list has contained since they were last out
	colorsAllowedToServe map[serviceColor]bool // colours that the rules have allowed to take work since then
	colorMissingSince    map[serviceColor]time.Time
}

// Set replaces the instances. It keeps the slice.
func (l *List[T]) Set(instances []T, classify func(T) view.Class) {
	v := view.New(instances, classify)
	l.mu.Lock()
	if l.seenServices == nil {
		l.seenServices, l.listedColors = map[string]bool{}, map[serviceColor]bool{}
	}
	forEachServiceColor(v, func(s serviceColor) { l.listedColors[s] = true })
	v.Services(func(name string, live sdk.Live) {
		l.seenServices[name] = l.seenServices[name] || live.Has(sdk.Blue) || live.Has(sdk.Green)
	})
	l.mu.Unlock()
	l.view.Store(v)
}

// Among returns a view of the remaining instances, after other routers have excluded some.
func (l *List[T]) Among(instances []T, classify func(T) view.Class) *view.View[T] {
	if v := l.view.Load(); v != nil {
		return v.Narrow(instances, classify)
	}
	return view.New(instances, classify)
}

// Baseline returns those of the given instances that are in no lane.
// While the instances are all of the list, the result is the same slice in every call.
func (l *List[T]) Baseline(instances []T, classify func(T) view.Class) []T {
	v := l.view.Load()
	switch {
	case v == nil:
		return instances
	case v.Same(instances):
		return v.Baseline()
	case len(v.Baseline()) == len(v.All()):
		return instances
	}
	return v.Narrow(instances, classify).Baseline()
}

// Expect names the interface or the record whose instances the list contains. defaultService provides it unless
// the rules name another service; "" means that it is not known.
func (l *List[T]) Expect(name, defaultService string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.name = name
	l.defaultService = defaultService
}

// Blind returns the colours of a channel that the list lacks; see [view.View.Blind]. If only one colour has
// what the list expects, the list needs that colour from its first registration on, and never the other one.
func (l *List[T]) Blind(ch *sdk.Channel) []sdk.Blocker {
	v := l.view.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	hasHadInstances := v != nil && (len(v.Baseline()) > 0 || len(l.seenServices) > 0)
	if !hasHadInstances {
		return l.awaitedFirstInstance(ch)
	}
	blind := v.Blind(ch, l.seenServices)
	for _, color := range sdk.Colors {
		if slices.Contains(ch.LackOf(color).Interfaces, l.name) {
			blind = slices.DeleteFunc(blind, func(b sdk.Blocker) bool {
				_, ok := lackingService(b, color)
				return ok
			})
		}
	}
	return blind
}

// lackingService returns the service of which a list has no instance of the colour. ok is false for other blockers.
func lackingService(b sdk.Blocker, color sdk.Color) (service string, ok bool) {
	service, ok = wiretext.ServiceOf(b, color)
	return service, ok && wiretext.NoInstance.Is(b)
}

// awaitedFirstInstance is [List.Blind] for a list that has never had an instance. The caller holds l.mu.
func (l *List[T]) awaitedFirstInstance(ch *sdk.Channel) []sdk.Blocker {
	for _, color := range sdk.Colors {
		lackOfOther := ch.LackOf(color.Other())
		service := cmp.Or(lackOfOther.Providers[l.name], l.defaultService)
		isOnlyColor := slices.Contains(lackOfOther.Services, service) || slices.Contains(lackOfOther.Interfaces, l.name)
		if isOnlyColor && ch.HasOn(service, color) && ch.StageOf(color) >= sdk.Registered {
			return []sdk.Blocker{wiretext.AboutInstances(wiretext.NoInstance, service, color)}
		}
	}
	return nil
}

// All returns all instances, or nil before the first Set. The slice must not be modified.
func (l *List[T]) All() []T {
	if v := l.view.Load(); v != nil {
		return v.All()
	}
	return nil
}

// View returns the current view, or nil before the first Set.
func (l *List[T]) View() *view.View[T] { return l.view.Load() }
