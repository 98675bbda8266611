package store

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/lanecount"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// LaneView is a lane with its processes.
type LaneView struct {
	Name string `json:"name"`
	sdk.Lane
	Processes []LaneProcess `json:"processes"`
	Missing   []string      `json:"missing,omitempty"` // services of the lane that have no process in it
	InFlight  []string      `json:"inFlight,omitempty"`
}

// LaneProcess is a process that serves a lane.
type LaneProcess struct {
	Service string `json:"service"`
	Host    string `json:"host"`
	Version string `json:"version,omitempty"`
	Unnamed bool   `json:"unnamed,omitempty"` // the lane does not list its service, so the process gets no requests
	// Counts is nil if the SDK of the process does not count its requests.
	Counts *lanecount.Counts `json:"counts,omitempty"`
}

func (p LaneProcess) String() string { return p.Service + " on " + p.Host }

// Lanes returns the lanes, sorted by name. After them it returns lanes that do not exist but have
// processes.
func (s *Store) Lanes(ctx context.Context) ([]LaneView, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return nil, err
	}
	agents, err := s.Agents(ctx)
	if err != nil {
		return nil, message.AboutAgents.NewError(err)
	}
	return buildViews(ix, agents), nil
}

func buildViews(ix *sdk.Index, agents []sdk.Report) []LaneView {
	byName := map[string]*LaneView{}
	for name, l := range ix.Lanes {
		byName[name] = &LaneView{Name: name, Lane: l}
	}
	undefined := map[string]*LaneView{}
	for i := range agents {
		id := agents[i].Identity
		for _, name := range agents[i].InLanes {
			if v := byName[name]; v != nil {
				v.InFlight = append(v.InFlight, id.Service+" on "+id.Host)
			}
		}
		if id.Lane == "" || agents[i].Leaving {
			continue
		}
		v := byName[id.Lane]
		if v == nil {
			if v = undefined[id.Lane]; v == nil {
				v = &LaneView{Name: id.Lane}
				undefined[id.Lane] = v
			}
		}
		p := LaneProcess{Service: id.Service, Host: id.Host, Version: id.Version, Unnamed: !slices.Contains(v.Services, id.Service)}
		if counts, _ := sdk.ReadSections[lanecount.Counts](&agents[i], lanecount.Section); len(counts) > 0 { // an invalid section counts as missing
			p.Counts = &counts[0]
		}
		v.Processes = append(v.Processes, p)
	}
	views := make([]LaneView, 0, len(byName)+len(undefined))
	for _, group := range []map[string]*LaneView{byName, undefined} {
		for _, name := range slices.Sorted(maps.Keys(group)) {
			v := group[name]
			for _, service := range v.Services {
				if !slices.ContainsFunc(v.Processes, func(p LaneProcess) bool { return p.Service == service }) {
					v.Missing = append(v.Missing, service)
				}
			}
			slices.SortFunc(v.Processes, func(a, b LaneProcess) int { return strings.Compare(a.String(), b.String()) })
			views = append(views, *v)
		}
	}
	return views
}
