package reporting

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Path lists the services outside a channel whose releases can make its requests fail. Both lists are sorted.
type Path struct {
	// Services can harm the services of the channel: they get work from them, or give work to them or to their callees.
	Services []string `yaml:"services,omitempty"`
	// Siblings are the other services that its callers call directly. Their failures only reach the same users.
	Siblings []string `yaml:"siblings,omitempty"`
}

// maxPath limits each list of a [Path], which a release stores.
const maxPath = 200

// With returns the path with the services that the reports add to it. members are the services of the channel.
func (p Path) With(members []string, reports []sdk.Report) Path {
	g := newGraph(reports)
	for i := range reports {
		g[reports[i].Identity.Service].addCensus(&reports[i])
	}
	members = slices.DeleteFunc(slices.Clone(members), func(service string) bool { return g[service] == nil })
	isProvided := g.provided()
	calls := func(caller, callee string) bool { return g[caller].givesWork(g[callee], isProvided) }
	isCalledBy := func(callee, caller string) bool { return calls(caller, callee) }
	onPath := g.reachable(slices.Collect(maps.Keys(g.reachable(members, calls))), isCalledBy)
	callers := slices.Collect(maps.Keys(g.reachable(members, isCalledBy)))
	services, siblings := slices.Clone(p.Services), slices.Clone(p.Siblings)
	for service := range g {
		switch {
		case slices.Contains(members, service):
		case onPath[service]:
			services = append(services, service)
		case slices.ContainsFunc(callers, func(caller string) bool { return calls(caller, service) }):
			siblings = append(siblings, service)
		}
	}
	siblings = slices.DeleteFunc(siblings, func(service string) bool { return slices.Contains(services, service) })
	return Path{firstNames(services), firstNames(siblings)}
}

func firstNames(names []string) []string {
	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(len(names), maxPath)]
}
