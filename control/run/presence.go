package run

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// serviceColor is one colour of one service.
type serviceColor struct {
	service string
	color   sdk.Color
}

func toFleetProcess(p *store.Process) fleet.Process {
	id := sdk.Identity{Service: p.Service, Color: p.Color, Lane: p.Lane, Version: p.Version}
	return fleet.Process{Identity: id, Role: p.Role}
}

// serviceStates returns the state of each service of the channel on a colour. registered has the result of
// [Runner.findUnreportedServices], or is nil if the decision does not need the registry.
func (r *Record) serviceStates(st *store.Status, color sdk.Color, registered map[serviceColor]bool) map[string]fleet.ServiceState {
	processes := map[string][]fleet.Process{}
	for i := range st.Processes {
		p := toFleetProcess(&st.Processes[i])
		processes[p.Service] = append(processes[p.Service], p)
	}
	states := map[string]fleet.ServiceState{}
	for _, service := range st.Channel.Services {
		states[service] = fleet.StateOf(service, color, processes[service], fleet.Doubts{
			IsUnreadable: st.Unreadable != "",
			IsRegistered: registered[serviceColor{service, color}],
			IsExternal:   slices.Contains(r.Facts.External, service),
		})
	}
	return states
}

// recordExternalServices updates [Facts.External]. A service without any report keeps its entry.
func (r *Record) recordExternalServices(st *store.Status) {
	hasGuard, hasSDK := map[string]bool{}, map[string]bool{}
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

// findUnreportedServices returns the colours of services that seem to be down, but have an enabled instance in the
// registry. It reads the registry only if a service seems to be down.
func (r *Runner) findUnreportedServices(ctx context.Context, rec *Record, st *store.Status) (map[serviceColor]bool, error) {
	found := map[serviceColor]bool{}
	for _, color := range sdk.Colors {
		down := rec.downServices(st, color, nil)
		if len(down) == 0 {
			continue
		}
		instances, err := r.store.RegisteredInstances(ctx, down)
		if err != nil {
			return nil, err
		}
		for _, service := range down {
			// An instance without a colour serves both colours, unless it belongs to a lane.
			hasLane := slices.ContainsFunc(st.Processes, func(p store.Process) bool { return p.Service == service && p.Lane != "" })
			serves := func(i store.Instance) bool { return i.Color == color || i.Color == sdk.Neutral && !hasLane }
			if slices.ContainsFunc(instances[service], serves) {
				found[serviceColor{service, color}] = true
			}
		}
	}
	return found, nil
}

// readStatusAfterGuards returns the status of the channel. It first waits until the guards of the colours have
// an instance or proof that there is none, but not longer than processes may take to reconnect.
func readStatusAfterGuards(ctx context.Context, s *store.Store, channel string, colors ...sdk.Color) (*store.Status, error) {
	for deadline := time.Now().Add(documents.ReconnectTime); ; {
		st, err := s.Status(ctx, channel)
		if err != nil {
			return nil, err
		}
		isSearching := func(p store.Process) bool {
			return p.Role == fleet.RoleSearching && slices.Contains(colors, p.Color) && st.Channel.StageOf(p.Color) != sdk.Out
		}
		if !slices.ContainsFunc(st.Processes, isSearching) || time.Now().After(deadline) {
			return st, nil
		}
		if err := sleep(ctx, reconnectCheckInterval); err != nil {
			return nil, err
		}
	}
}
