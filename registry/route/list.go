package route

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// List contains the instances that a caller sees under one name of the registry. The zero List has
// received no instances yet. Its methods may be called concurrently.
type List[T comparable] struct {
	view atomic.Pointer[view.View[T]]

	mu                   sync.Mutex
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

// Baseline returns those of the given instances that are in no lane, or all if there are none.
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

// Blind returns the colours of a channel that the list lacks; see [view.View.Blind].
func (l *List[T]) Blind(ch *sdk.Channel) []string {
	v := l.view.Load()
	if v == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return v.Blind(ch, l.seenServices)
}

// BlindTo is like [List.Blind] for the list of one named service. A service that only one colour has starts
// without instances, so a list that has never had any lacks that colour once it is registered.
func (l *List[T]) BlindTo(ch *sdk.Channel, service string) []string {
	l.mu.Lock()
	hasHadInstances := len(l.seenServices) > 0 || len(l.All()) > 0
	l.mu.Unlock()
	if hasHadInstances {
		return l.Blind(ch)
	}
	for _, color := range sdk.Colors {
		isOnlyColor := ch.HasOn(service, color) && !ch.HasOn(service, color.Other())
		if isOnlyColor && ch.StageOf(color) >= sdk.Registered {
			return []string{service + "/" + color.String()}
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
