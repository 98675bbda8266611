// Package view sorts the instances of a service that a caller sees by colour,
// and picks those that a call may go to.
//
// A [View] is immutable and built once per change of the instances, so that the cost of a pick does
// not depend on their number. It is generic over the type of an instance: package rpc uses dubbo-go
// invokers, and tests use their own types.
package view

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Class contains the service, colour and lane of an instance.
type Class struct {
	Service string    // "" if unknown
	Color   sdk.Color // Neutral if it has none
	Lane    string    // "" if it is in none
	Version string    // "" if unknown
}

// View is an immutable list of instances, sorted by service and colour. Its methods may be called
// concurrently.
type View[T comparable] struct {
	instances             []T
	baselineInstances     []T                 // those in no lane
	instancesByLane       map[serviceLane][]T // nil: no instance is in a lane
	serviceNames          []string            // services with an instance, if an instance is in a lane
	classByInstance       map[T]Class
	services              []service[T]
	combinedServicesCache atomic.Pointer[channelServices[T]] // of the last requested channel, if it contains several of the services
	hasMixedVersions      bool                               // a colour of a service has several versions
	expectedVersionsCache atomic.Pointer[expectedVersions[T]]
	cachedPicks           [cacheSlots]atomic.Pointer[cachedPick[T]]
}

// service contains the instances as one service sees them, or several services of one channel
// together.
type service[T comparable] struct {
	name             string // of one of them
	joinedNames      string // the names of all, separated by commas
	instancesByColor [3][]T // by sdk.Color; Neutral also contains all instances of other services
	liveColors       sdk.Live
}

// channelServices contains the services of one channel together.
type channelServices[T comparable] struct {
	channel *sdk.Channel
	service service[T]
}

// New builds a view. It keeps the slice, which must not change afterwards.
func New[T comparable](instances []T, classify func(T) Class) *View[T] {
	v := &View[T]{instances: instances, classByInstance: make(map[T]Class, len(instances))}
	for _, x := range instances {
		v.classByInstance[x] = classify(x)
	}
	v.separateLanes()
	v.hasMixedVersions = hasMixedVersions(v.classByInstance)
	index := map[string]int{}
	for _, x := range v.baselineInstances {
		c := v.classByInstance[x]
		if _, ok := index[c.Service]; !ok {
			index[c.Service] = len(v.services)
			v.services = append(v.services, service[T]{name: c.Service, joinedNames: c.Service})
		}
	}
	for i := range v.services {
		s := &v.services[i]
		s.sortByColor(v, func(name string) bool { return name == s.name })
	}
	return v
}

// sortByColor sorts the instances from the view of these services. Instances of other services behind the
// same interface count as neutral.
func (s *service[T]) sortByColor(v *View[T], mine func(service string) bool) {
	for _, x := range v.baselineInstances {
		color := v.classByInstance[x].Color
		if !mine(v.classByInstance[x].Service) {
			color = sdk.Neutral
		}
		s.instancesByColor[color] = append(s.instancesByColor[color], x)
		s.liveColors |= sdk.LiveOf(color)
	}
}

// All returns every instance. The slice must not be modified.
func (v *View[T]) All() []T { return v.instances }

// Lists calls f for each list that [View.Pick] can return, except lists of several services
// together. Each list is the same slice in every call.
func (v *View[T]) Lists(f func([]T)) {
	if len(v.instances) > 0 {
		f(v.instances)
	}
	if n := len(v.baselineInstances); n > 0 && n < len(v.instances) {
		f(v.baselineInstances)
	}
	for _, list := range v.instancesByLane {
		f(list)
	}
	for i := range v.services {
		for _, list := range v.services[i].instancesByColor {
			if len(list) > 0 {
				f(list)
			}
		}
	}
}

// ClassOf returns the class of an instance, or the zero Class if the view does not contain it.
func (v *View[T]) ClassOf(x T) Class { return v.classByInstance[x] }

// Services calls f for each service that has an instance, with the colours that it has.
func (v *View[T]) Services(f func(name string, live sdk.Live)) {
	for i := range v.services {
		f(v.services[i].name, v.services[i].ownLiveColors(v.classByInstance))
	}
}

// ownLiveColors returns live without the instances of other services.
func (s *service[T]) ownLiveColors(class map[T]Class) (live sdk.Live) {
	for color, list := range s.instancesByColor {
		for _, x := range list {
			if class[x].Service == s.name {
				live |= sdk.LiveOf(sdk.Color(color))
				break
			}
		}
	}
	return live
}

// OnlyService returns the service of all instances, or "" if there are none or several.
func (v *View[T]) OnlyService() string {
	if len(v.services) != 1 {
		return ""
	}
	return v.services[0].name
}

// Picked is the result of [View.Pick].
type Picked[T comparable] struct {
	Instances []T          // the instances that the call may go to, possibly none; must not be modified
	Decision  sdk.Decision // zero: the call has no colour
	Service   string       // the service that decided; several services of one channel are separated by commas
	Ambiguous bool         // the list contains services of two active channels, so the call has no colour
	Lane      string       // the lane of the instances; "": the baseline
	LaneEmpty bool         // a lane that contains the service has no instance: a parent lane or the baseline serves the call
}

// Pick returns the instances that a call may go to. keep is the decision of an earlier attempt of
// the same call (zero: none). Pick keeps this decision if possible, so that a retry stays on its
// colour. For a request in a lane, the instances of the lane come first, whatever colour the
// request has.
func (v *View[T]) Pick(rules *sdk.Rules, caller sdk.Caller, req sdk.Request, keep sdk.Decision) Picked[T] {
	if req.Lane != "" {
		return v.pickInLane(rules, caller, req, keep)
	}
	// Copies of the arguments and the result cost more than the lookup, so it has no function of its own.
	for i := range req.Carried {
		d := &req.Carried[i]
		a := v.cachedPicks[d.Color%cacheSlots].Load()
		if a == nil || a.rules != rules || a.revision != d.Revision || d.Refused {
			continue
		}
		if a.caller.Color != caller.Color || a.caller.Converged != caller.Converged || keep.Color != sdk.Neutral && keep.Color != a.result.Decision.Color {
			continue
		}
		if a.channel == d.Channel && (caller.Color == sdk.Neutral || a.caller.Service == caller.Service) {
			return a.result
		}
	}
	return v.pick(rules, caller, req, keep)
}

// pickInLane selects among the instances of the request's lane, or of the baseline if no lane has any.
func (v *View[T]) pickInLane(rules *sdk.Rules, caller sdk.Caller, req sdk.Request, keep sdk.Decision) Picked[T] {
	instances, lane, isEmpty := v.instancesForLane(rules, req.Lane)
	p := Picked[T]{Instances: instances, Lane: lane}
	if lane == "" {
		req.Lane = ""
		p = v.Pick(rules, caller, req, keep)
	}
	p.LaneEmpty = isEmpty
	return p
}

// pick selects among the instances that are in no lane.
func (v *View[T]) pick(rules *sdk.Rules, caller sdk.Caller, req sdk.Request, keep sdk.Decision) Picked[T] {
	s, ambiguous := v.activeServices(rules, req)
	if s == nil {
		return Picked[T]{Instances: v.baselineInstances, Ambiguous: ambiguous}
	}
	d := rules.Decide(caller, s.name, req, s.liveColors)
	if d.Reason == sdk.None {
		return Picked[T]{Instances: v.baselineInstances}
	}
	if keep.Channel == d.Channel && keep.Color != sdk.Neutral && keep.Color != d.Color && s.liveColors.Has(keep.Color) {
		d = keep
	}
	p := Picked[T]{Instances: s.instancesForDecision(d, v.baselineInstances), Decision: d, Service: s.joinedNames}
	if ch := rules.ActiveChannel(s.name); v.hasMixedVersions && ch != nil && !d.Refused && len(s.instancesByColor[d.Color]) > 0 {
		p.Instances = v.instancesWithExpectedVersion(ch, s, d.Color)
	}
	if keep.Color == sdk.Neutral && rules.ActiveChannel(s.name) != nil {
		v.cachePick(rules, caller, req.Carried, p)
	}
	return p
}

// activeServices returns the services that have an active channel, combined into one. ambiguous means
// that there are several such channels. If no service has an active channel, activeServices uses the
// channel for which newer rules have already decided the request.
func (v *View[T]) activeServices(rules *sdk.Rules, req sdk.Request) (found *service[T], ambiguous bool) {
	found, ambiguous = v.combineActiveServices(rules.ActiveChannel)
	if found == nil && !ambiguous && len(req.Carried) > 0 {
		return v.combineActiveServices(func(service string) *sdk.Channel {
			return rules.Channel(rules.Decide(sdk.Caller{}, service, req, sdk.LiveOf(sdk.Colors[:]...)).Channel)
		})
	}
	return found, ambiguous
}

// combineActiveServices combines the services for which of returns a channel. ambiguous means that there are
// several channels.
func (v *View[T]) combineActiveServices(of func(service string) *sdk.Channel) (found *service[T], ambiguous bool) {
	var channel *sdk.Channel
	several := false
	for i := range v.services {
		switch ch := of(v.services[i].name); {
		case ch == nil:
		case channel == nil:
			channel, found = ch, &v.services[i]
		case channel != ch:
			return nil, true
		default:
			several = true
		}
	}
	if several {
		return v.combineChannelServices(channel), false
	}
	return found, false
}

// combineChannelServices combines the services of a channel. An instance of any of them can then serve a request
// for its colour. The result is cached for each channel document.
func (v *View[T]) combineChannelServices(ch *sdk.Channel) *service[T] {
	if u := v.combinedServicesCache.Load(); u != nil && u.channel == ch {
		return &u.service
	}
	var names []string
	for i := range v.services {
		if ch.Has(v.services[i].name) {
			names = append(names, v.services[i].name)
		}
	}
	slices.Sort(names)
	u := &channelServices[T]{channel: ch, service: service[T]{name: names[0], joinedNames: strings.Join(names, ",")}}
	u.service.sortByColor(v, ch.Has)
	v.combinedServicesCache.Store(u)
	return &u.service
}

// instancesForDecision returns the instances of the decided colour. If no colour is available, the decision is
// neutral, and the method returns the instances without a colour. If there are none, it returns all.
func (s *service[T]) instancesForDecision(d sdk.Decision, all []T) []T {
	switch {
	case d.Refused:
		return nil
	case len(s.instancesByColor[d.Color]) > 0:
		return s.instancesByColor[d.Color]
	}
	return all
}

// Narrow returns a view of the given instances, which are those that other routers have not
// excluded. It returns v itself if these are all of its instances.
func (v *View[T]) Narrow(instances []T, classify func(T) Class) *View[T] {
	if v.Same(instances) {
		return v
	}
	return New(instances, classify)
}

// Same reports whether instances are all instances of the view, in its order. The comparison is
// fast for the slice that [View.All] returns.
func (v *View[T]) Same(instances []T) bool {
	return len(instances) == len(v.instances) && (len(instances) == 0 || &instances[0] == &v.instances[0] || slices.Equal(instances, v.instances))
}

// Blind returns the differences between the view and the stages of a channel: a registered colour
// without an instance in the view, or an instance of a colour that is out. known contains the
// services of which the view has had instances, with true for those that had one with a colour.
//
// A service that has instances but never had one with a colour lacks nothing: it is neutral, and
// control learns this from [sdk.Sights].
func (v *View[T]) Blind(ch *sdk.Channel, known map[string]bool) []sdk.Blocker {
	var blind []sdk.Blocker
	check := func(name string, live sdk.Live) {
		if !ch.IsActive() || !ch.Has(name) {
			return
		}
		for _, c := range sdk.Colors {
			switch registered := ch.StageOf(c) >= sdk.Registered; {
			case registered && !live.Has(c) && ch.HasOn(name, c):
				blind = append(blind, wiretext.AboutInstances(wiretext.NoInstance, name, c))
			case !registered && live.Has(c):
				blind = append(blind, wiretext.AboutInstances(wiretext.StillListed, name, c))
			}
		}
	}
	seen := map[string]bool{}
	v.Services(func(name string, live sdk.Live) {
		seen[name] = true
		if live.Has(sdk.Blue) || live.Has(sdk.Green) || known[name] {
			check(name, live)
		}
	})
	for name := range known {
		if !seen[name] {
			check(name, 0)
		}
	}
	return blind
}
