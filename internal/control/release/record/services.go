package record

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ServiceColor is one colour of one service.
type ServiceColor struct {
	Service string
	Color   sdk.Color
}

// ToFleetProcess returns the identity and the role of a process.
func ToFleetProcess(p *store.Process) fleet.Process {
	id := sdk.Identity{Service: p.Service, Color: p.Color, Lane: p.Lane, Version: p.Version}
	return fleet.Process{Identity: id, Role: p.Role}
}

// ServiceStates returns the state of each service of the channel on a colour. registered has those with
// instances but without reports, or is nil if the decision does not need the registry.
func (r *Record) ServiceStates(st *store.Status, color sdk.Color, registered map[ServiceColor]bool) map[string]fleet.ServiceState {
	processes := map[string][]fleet.Process{}
	for i := range st.Processes {
		p := ToFleetProcess(&st.Processes[i])
		processes[p.Service] = append(processes[p.Service], p)
	}
	states := map[string]fleet.ServiceState{}
	for _, service := range st.Channel.Services {
		states[service] = fleet.StateOf(service, color, processes[service], fleet.Doubts{
			IsUnreadable: !st.Unreadable.IsZero(),
			IsRegistered: registered[ServiceColor{Service: service, Color: color}],
			IsReached: slices.ContainsFunc(st.Faults, func(f fleet.Blocker) bool {
				return f.Kind == fleet.KindUnlisted && f.Service == service && f.Color == color
			}),
			IsExternal: slices.Contains(r.Facts.External, service),
		})
	}
	return states
}

// ServiceVersions returns the versions of the services that are not down on a colour, see [Facts].
func (r *Record) ServiceVersions(st *store.Status, color sdk.Color) map[string]string {
	versions := map[string]string{}
	for service, state := range r.ServiceStates(st, color, nil) {
		if state.Presence != fleet.Down {
			versions[service] = state.Version
		}
	}
	return versions
}

// RecordExternalServices updates [Facts.External]. A service without any report keeps its entry.
func (r *Record) RecordExternalServices(st *store.Status) {
	hasGuard := map[string]bool{}
	hasSDK := map[string]bool{}
	for _, p := range st.Processes {
		switch {
		case p.Role != fleet.RoleSDK:
			hasGuard[p.Service] = true
		case p.Color != sdk.Neutral:
			hasSDK[p.Service] = true
		}
	}
	var external []string
	for _, service := range st.Channel.Services {
		if !hasSDK[service] && (hasGuard[service] || slices.Contains(r.Facts.External, service)) {
			external = append(external, service)
		}
	}
	r.Facts.External = external
}

// DownServices returns the services that a serving colour should have, and that are down there. See
// [Record.ServiceStates] for registered.
func (r *Record) DownServices(st *store.Status, color sdk.Color, registered map[ServiceColor]bool) []string {
	if st.Channel.StageOf(color) == sdk.Out {
		return nil
	}
	states := r.ServiceStates(st, color, registered)
	return slices.DeleteFunc(Without(st.Channel.Services, r.AddedOrRemovedServices()), func(service string) bool {
		n, isSet := r.replicas(service, color)
		return states[service].Presence != fleet.Down || isSet && n == 0
	})
}

// StopsServing reports whether a fault shows that a colour lacks the expected code. The other faults may end without a
// deployment, and only make the next step wait.
func StopsServing(f fleet.Blocker) bool {
	return f.Kind != fleet.KindUnlisted && f.Kind != fleet.KindBypassed
}

// lostServices returns the services of which a serving colour has no process with the expected version left.
func lostServices(st *store.Status, color sdk.Color) (lost []string) {
	isServed := map[string]bool{}
	for _, p := range st.Processes {
		if p.Color == color && p.Role != fleet.RoleVacant && ToFleetProcess(&p).HasExpectedVersion(st.Channel) {
			isServed[p.Service] = true
		}
	}
	for _, f := range st.Faults {
		if f.Color == color && StopsServing(f) && !isServed[f.Service] && !slices.Contains(lost, f.Service) {
			lost = append(lost, f.Service)
		}
	}
	return lost
}

// replicas returns the number of processes that the plan sets for a colour of a service.
func (r *Record) replicas(service string, color sdk.Color) (n int, isSet bool) {
	if n, isSet = r.plan.Replicas[service+"/"+color.String()]; !isSet {
		n, isSet = r.plan.Replicas[service]
	}
	return n, isSet
}

// StaysDown reports whether a service was down before, and the code does not mend it.
func (r *Record) StaysDown(service string, code Code) bool {
	_, wasDown := r.Facts.Down[service]
	return wasDown && (code != NewCode || !r.DeploysService(service))
}

// MendsOutage reports whether the release deploys a service that was down when it began.
func (r *Record) MendsOutage() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(r.Facts.Down)), r.DeploysService)
}

// SkipsStep reports whether the step would only keep users on code that serves nothing, would give the
// new code too few requests, or has a share that a trial replaces.
func (r *Record) SkipsStep(step plan.Step) bool {
	if r.watch.RampPace(r.plan).Skips(step) {
		return true
	}
	skipsDrain := step.Phase == plan.Draining && r.MendsOutage()
	skipsRamp := step.Phase == plan.Ramping && r.Facts.SkipsRamp
	skipsBalance := step.Phase == plan.Returning && !response.EndsBalance(step) && r.ReturnsOnTrial()
	return step.Kind == plan.Share && (skipsDrain || skipsRamp || skipsBalance)
}
