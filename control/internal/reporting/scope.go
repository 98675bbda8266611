package reporting

import (
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/inventory"
	"github.com/bluegreen-go/bluegreen/internal/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Scope describes the services whose reports a release does not read. The zero Scope reads all.
type Scope struct {
	Unrelated []string
	Processes int          // of those services
	Jitter    sdk.Duration // for those processes
	// Undelayed counts those of the processes that ignore Jitter, because their SDK is older.
	Undelayed int
}

// ScopeOf returns the scope that a channel's document records.
func ScopeOf(ch *sdk.Channel) Scope {
	if ch.Reporting == nil {
		return Scope{}
	}
	r := ch.Reporting
	return Scope{Unrelated: slices.DeleteFunc(slices.Clone(r.Unrelated), ch.Has), Processes: r.UnrelatedProcesses, Jitter: r.UnrelatedJitter}
}

// Includes reports whether the release reads a service.
func (s Scope) Includes(service string) bool { return !slices.Contains(s.Unrelated, service) }

// Select returns the reports and the errors of the included services. It does not change its arguments.
func (s Scope) Select(reports []sdk.Report, err error) ([]sdk.Report, error) {
	isUnrelated := func(r sdk.Report) bool { return !s.Includes(r.Identity.Service) }
	if len(s.Unrelated) > 0 && slices.ContainsFunc(reports, isUnrelated) {
		reports = slices.DeleteFunc(slices.Clone(reports), isUnrelated)
	}
	return reports, reportread.Filter(err, s.Includes)
}

// FindScope returns a scope without those candidates that do not call the services, directly or through others.
// A service counts as a caller unless its reports show the opposite. A candidate without reports stays included,
// unless it is unreadable.
func FindScope(services, candidates, unreadable []string, reports []sdk.Report) (s Scope) {
	graph := newCallGraph(reports)
	callers := graph.transitiveCallers(services)
	for _, service := range slices.Compact(slices.Sorted(slices.Values(candidates))) {
		if !callers[service] && (graph[service] != nil || slices.Contains(unreadable, service)) {
			s.Unrelated = append(s.Unrelated, service)
		}
	}
	for i := range reports {
		if s.Includes(reports[i].Identity.Service) {
			continue
		}
		if s.Processes++; !reports[i].FollowsReporting {
			s.Undelayed++
		}
	}
	return s
}

// MayHavePlainCallers reports whether there is a sign of callers without the SDK: a service of the channel has a guard,
// has had a call without a decision, or is a server that no reporting service calls.
func MayHavePlainCallers(ch *sdk.Channel, reports []sdk.Report) bool {
	for i := range reports {
		r := &reports[i]
		if of, _ := r.Of(ch.Name); ch.Has(r.Identity.Service) && (of.Undecided > 1 || r.Identity.Version == sdk.Guarded) {
			return true
		}
	}
	graph, isCalled := newCallGraph(reports), map[string]bool{}
	for _, n := range graph {
		maps.Copy(isCalled, n.references)
	}
	return slices.ContainsFunc(ch.Services, func(service string) bool {
		n := graph[service]
		return n != nil && (n.isServer || n.isUnknown) &&
			!slices.ContainsFunc(slices.Collect(maps.Keys(n.names)), func(name string) bool { return isCalled[name] })
	})
}

// callGraph has what the processes of each service provide and call.
type callGraph map[string]*serviceNode

type serviceNode struct {
	names, references    map[string]bool
	isUnknown            bool // it may provide and call more
	isServer             bool
	consumes, mayProduce bool
}

// withoutVersion removes the version and the group of an interface, because a reference may match several.
func withoutVersion(name string) string {
	name, _, _ = strings.Cut(name, ":")
	return name
}

func newCallGraph(reports []sdk.Report) callGraph {
	g := callGraph{}
	for i := range reports {
		service := reports[i].Identity.Service
		if g[service] == nil {
			g[service] = &serviceNode{names: map[string]bool{withoutVersion(service): true}, references: map[string]bool{}}
		}
		g[service].addProcess(&reports[i])
	}
	return g
}

func (n *serviceNode) addProcess(r *sdk.Report) {
	parts, err := sdk.ReadSections[inventory.Inventory](r, inventory.Section)
	records, _ := sdk.ReadSections[inventory.Records](r, inventory.RecordsSection) // unreadable counts as absent
	isUnknown := err != nil || len(parts)+len(records) == 0 || r.Identity.Version == sdk.Guarded
	for _, in := range parts {
		isUnknown = isUnknown || in.IsCut
		for name := range in.Interfaces {
			n.names[withoutVersion(name)], n.isServer = true, true
		}
		for _, name := range in.References {
			n.references[withoutVersion(name)] = true
		}
	}
	for _, registered := range records {
		for _, name := range slices.Concat(slices.Collect(maps.Values(registered.Groups))...) {
			n.names[name], n.isServer = true, true
		}
	}
	n.isUnknown = n.isUnknown || isUnknown
	n.consumes = n.consumes || slices.Contains(r.Caps, sdk.KindMQ)
	n.mayProduce = n.mayProduce || slices.ContainsFunc(r.Caps, func(part string) bool { return strings.HasPrefix(part, sdk.KindMQ) })
}

// transitiveCallers returns the services, and those from which a call or a message may reach them.
func (g callGraph) transitiveCallers(services []string) map[string]bool {
	isProvided, found := map[string]bool{}, map[string]bool{}
	next := slices.Clone(services)
	for service, n := range g {
		if maps.Copy(isProvided, n.names); n.isUnknown {
			next = append(next, service)
		}
	}
	for ; len(next) > 0; next = next[1:] {
		if found[next[0]] {
			continue
		}
		found[next[0]] = true
		for service, n := range g {
			if !found[service] && n.mayCall(g[next[0]], isProvided) {
				next = append(next, service)
			}
		}
	}
	return found
}

// mayCall reports whether the service may reach another one directly. callee is nil if it has no reports.
func (n *serviceNode) mayCall(callee *serviceNode, isProvided map[string]bool) bool {
	if callee == nil {
		callee = &serviceNode{isUnknown: true, consumes: true}
	}
	for name := range n.references {
		if callee.names[name] || callee.isUnknown && !isProvided[name] {
			return true
		}
	}
	return n.mayProduce && callee.consumes
}
