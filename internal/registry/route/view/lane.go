package view

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// serviceLane identifies the instances of one service in one lane.
type serviceLane struct{ service, lane string }

// separateLanes separates the instances that are in a lane. Requests outside the lane never reach them.
func (v *View[T]) separateLanes() {
	v.baselineInstances = v.instances
	isLaned := func(x T) bool { return v.classByInstance[x].Lane != "" }
	if !slices.ContainsFunc(v.instances, isLaned) {
		return
	}
	v.instancesByLane = map[serviceLane][]T{}
	var base []T
	for _, x := range v.instances {
		if name := v.classByInstance[x].Service; !slices.Contains(v.serviceNames, name) {
			v.serviceNames = append(v.serviceNames, name)
		}
		if c := v.classByInstance[x]; c.Lane != "" {
			v.instancesByLane[serviceLane{c.Service, c.Lane}] = append(v.instancesByLane[serviceLane{c.Service, c.Lane}], x)
		} else {
			base = append(base, x)
		}
	}
	v.baselineInstances = base
}

// Baseline returns the instances that are in no lane. The slice must not be modified.
func (v *View[T]) Baseline() []T { return v.baselineInstances }

// instancesForLane returns the instances for requests of a lane, and the lane that they belong to. An empty
// lane means that the baseline serves the request. If the list contains several services, the first
// one with a serving lane is used.
func (v *View[T]) instancesForLane(rules *sdk.Rules, name string) (instances []T, lane string, empty bool) {
	if v.instancesByLane == nil {
		return nil, "", v.laneListsService(rules, name)
	}
	for _, service := range v.serviceNames {
		serving, missed := rules.ServingLane(name, service, func(lane string) bool { return len(v.instancesByLane[serviceLane{service, lane}]) > 0 })
		empty = empty || missed
		if serving != "" {
			return v.instancesByLane[serviceLane{service, serving}], serving, missed
		}
	}
	return nil, "", empty
}

// laneListsService reports whether the lane contains a service of this list. It is for a list without
// instances in lanes.
func (v *View[T]) laneListsService(rules *sdk.Rules, name string) bool {
	for i := range v.services {
		if _, missed := rules.ServingLane(name, v.services[i].name, func(string) bool { return false }); missed {
			return true
		}
	}
	return false
}
