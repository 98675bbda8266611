package route

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// registrationGracePeriod is how long a colour must have been present before a list without it counts as complete.
// A process registers its interfaces one after the other.
const registrationGracePeriod = 10 * time.Second

// serviceColor is one colour of a service.
type serviceColor struct {
	service string
	color   sdk.Color
}

// Blind returns the colours of a channel that the lists of a process lack, like [List.Blind] for a
// single list. unsure means that the answer may change with time alone.
//
// One service can be behind several lists, such as one for each interface, and the new code may
// offer an interface that the old code does not have. A list may therefore lack a colour in these
// cases:
//
//   - The caller belongs to the channel, and the list contains the caller's own colour. The caller
//     calls no other colour. However, before its own colour closes, it must also see the other one.
//   - The colour exists, and the registry has no instance of it in this list either. A colour
//     exists if another list contains it, or from the stage `consuming` until it is out: the rules
//     give work to a colour only after all its processes have registered. A list that had the
//     colour and lost it needs another list that contains it, and so does a partial list.
//
// The caller's own colour must never be missing, because its calls would go to the other colour.
//
// partial contains, for each list, whether it may omit instances that the registry has. confirmed
// reports whether a list was compared with the registry at the given time or later and was equal.
func Blind[T comparable](ch *sdk.Channel, caller sdk.Caller, lists []*List[T], partial []bool, confirmed func(list int, service string, since time.Time) bool) (blind []sdk.Blocker, unsure bool) {
	seen := map[serviceColor]bool{}
	for _, l := range lists {
		forEachServiceColor(l.View(), func(s serviceColor) { seen[s] = true })
	}
	for i, l := range lists {
		lacks := l.Blind(ch)
		for _, service := range ch.Services {
			for _, color := range sdk.Colors {
				s := serviceColor{service, color}
				at := slices.IndexFunc(lacks, func(b sdk.Blocker) bool {
					lacking, ok := lackingService(b, color)
					return ok && lacking == service
				})
				since := l.recordMissingColor(s, ch.StageOf(color), at >= 0, seen[s], partial[i])
				if at < 0 || color == callerColor(ch, caller) {
					continue
				}
				complete := !since.IsZero() && time.Since(since) >= registrationGracePeriod && confirmed(i, service, since.Add(registrationGracePeriod))
				if complete || l.hasRequiredInstances(ch, caller, service) {
					lacks = slices.Delete(lacks, at, at+1)
				} else if !since.IsZero() {
					unsure = true
				}
			}
		}
		blind = append(blind, lacks...)
	}
	return blind, unsure
}

// callerColor returns the caller's colour in the channel.
func callerColor(ch *sdk.Channel, caller sdk.Caller) sdk.Color {
	if ch.Has(caller.Service) {
		return caller.Color
	}
	return sdk.Neutral
}

// hasRequiredInstances reports whether the list contains everything that the caller needs of the service. This is
// the caller's own colour, unless this colour is about to close.
func (l *List[T]) hasRequiredInstances(ch *sdk.Channel, caller sdk.Caller, service string) (ok bool) {
	color := callerColor(ch, caller)
	if color == sdk.Neutral || ch.Closing(color) && ch.StageOf(color) > sdk.Registered {
		return false
	}
	forEachServiceColor(l.View(), func(s serviceColor) { ok = ok || s == serviceColor{service, color} })
	return ok
}

// recordMissingColor stores whether the list lacks a colour. It returns the time since when the colour has
// been missing although it exists, or zero if this is not the case.
func (l *List[T]) recordMissingColor(s serviceColor, stage sdk.Stage, lacks, elsewhere, partial bool) (since time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.colorMissingSince == nil {
		l.colorMissingSince, l.colorsAllowedToServe = map[serviceColor]time.Time{}, map[serviceColor]bool{}
	}
	switch {
	case stage < sdk.Registered:
		delete(l.listedColors, s) // the colour is out: it was not lost
		delete(l.colorsAllowedToServe, s)
	case stage >= sdk.Consuming:
		l.colorsAllowedToServe[s] = true
	}
	if !lacks || !elsewhere && (partial || l.listedColors[s] || !l.colorsAllowedToServe[s]) {
		delete(l.colorMissingSince, s)
		return time.Time{}
	}
	if l.colorMissingSince[s].IsZero() {
		l.colorMissingSince[s] = time.Now()
	}
	return l.colorMissingSince[s]
}

// forEachServiceColor calls f for every colour of every service in a view.
func forEachServiceColor[T comparable](v *view.View[T], f func(serviceColor)) {
	if v == nil {
		return
	}
	v.Services(func(name string, live sdk.Live) {
		for _, c := range sdk.Colors {
			if live.Has(c) {
				f(serviceColor{name, c})
			}
		}
	})
}
