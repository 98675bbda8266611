package aggregate

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// addExternalInstances marks the services of the channel that have a guard, and counts their instances in its place.
func (f *Fleet) addExternalInstances() {
	var guards []sdk.Report
	for i := range f.Reports {
		if id := &f.Reports[i].Identity; id.Version == sdk.Guarded && id.Color != sdk.Neutral && f.Channel.Has(id.Service) {
			guards = append(guards, f.Reports[i])
			s := f.byName[id.Service]
			s.IsExternal = true
			s.Processes = s.Processes.With(id.Color, s.Processes.Of(id.Color)-1)
		}
	}
	count := fleet.CountProcesses(fleet.ListProcesses(guards))
	for _, s := range f.Services {
		for _, color := range sdk.Colors {
			instances := count[fleet.ServiceColorKey(sdk.Identity{Service: s.Name, Color: color})]
			s.Processes = s.Processes.With(color, s.Processes.Of(color)+instances)
		}
	}
}

// assumeCallsOfExternalServices lets each external service call the services of the channel that have the SDK, unless
// these call it. Services without any other known source of requests come first, because such a call is most likely.
func (f *Fleet) assumeCallsOfExternalServices() {
	if !slices.ContainsFunc(f.Services, func(s *Service) bool { return s.IsExternal }) {
		return
	}
	var withoutCaller, withCaller []*Service
	for _, s := range f.Services {
		callsIt := func(caller *Service) bool { return f.calls.Has(caller.Name, s.Name) }
		switch {
		case !s.IsInChannel || s.IsExternal:
		case slices.ContainsFunc(f.Services, callsIt) || len(s.KeysOf(outcome.Entry)) > 0:
			withCaller = append(withCaller, s)
		default:
			withoutCaller = append(withoutCaller, s)
		}
	}
	for _, callee := range slices.Concat(withoutCaller, withCaller) {
		reached := f.calls.Callees(callee.Name)
		for _, caller := range f.Services {
			if caller.IsExternal && !reached[caller.Name] {
				f.calls.Add(caller.Name, callee.Name)
			}
		}
	}
}

// versionsDiffer reports whether a service of the channel runs several versions.
func (f *Fleet) versionsDiffer() bool {
	versions := map[string]string{}
	for _, m := range fleet.ListProcesses(f.Reports) {
		p := m.Process()
		if p.Color == sdk.Neutral || !f.Channel.Has(p.Service) || p.IsVersionHidden() {
			continue
		}
		if version, isKnown := versions[p.Service]; isKnown && version != p.Version {
			return true
		}
		versions[p.Service] = p.Version
	}
	return false
}
