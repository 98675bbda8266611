package reporting

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Scope describes the services that a release does not depend on. The zero Scope depends on all, and has no neighbours.
type Scope struct {
	Unrelated []string
	Processes int          // of those services
	Jitter    sdk.Duration // for those processes
	// Neighbors has the services outside the channel that get its calls or messages, with the highest rank of their
	// witnesses. If such a service is also in Unrelated, only the verdict reads its reports, and no step waits for them.
	Neighbors map[string]int
}

// ScopeOf returns the scope that a channel's document records.
func ScopeOf(ch *sdk.Channel) Scope {
	if ch.Reporting == nil {
		return Scope{}
	}
	r := ch.Reporting
	s := Scope{Unrelated: slices.DeleteFunc(slices.Clone(r.Unrelated), ch.Has), Processes: r.UnrelatedProcesses, Jitter: r.UnrelatedJitter}
	s.Neighbors = maps.Clone(r.Witnesses)
	maps.DeleteFunc(s.Neighbors, func(key string, _ int) bool { return isServiceColorKey(key) })
	return s
}

// Includes reports whether the release depends on a service.
func (s Scope) Includes(service string) bool { return !slices.Contains(s.Unrelated, service) }

// Select returns the reports and the errors of the included services. It does not change its arguments.
func (s Scope) Select(reports []sdk.Report, err error) ([]sdk.Report, error) {
	isExcluded := make(map[string]bool, len(s.Unrelated))
	for _, service := range s.Unrelated {
		isExcluded[service] = true
	}
	isUnrelated := func(r sdk.Report) bool { return isExcluded[r.Identity.Service] }
	if len(s.Unrelated) > 0 && slices.ContainsFunc(reports, isUnrelated) {
		reports = slices.DeleteFunc(slices.Clone(reports), isUnrelated)
	}
	return reports, reportread.Filter(err, func(service string) bool { return !isExcluded[service] })
}

// FindScope returns a scope without those candidates that do not call the services, directly or through others.
// A service counts as a caller unless its reports show the opposite. A candidate without reports stays included,
// unless it is unreadable.
func FindScope(services, candidates, unreadable []string, reports []sdk.Report) (s Scope) {
	g := newGraph(reports)
	callers := g.transitiveCallers(services)
	for _, service := range slices.Compact(slices.Sorted(slices.Values(candidates))) {
		if !callers[service] && (g[service] != nil || slices.Contains(unreadable, service)) {
			s.Unrelated = append(s.Unrelated, service)
		}
	}
	for i := range reports {
		if !s.Includes(reports[i].Identity.Service) {
			s.Processes++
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
	g, isCalled := newGraph(reports), map[string]bool{}
	for _, n := range g {
		maps.Copy(isCalled, n.references)
	}
	return slices.ContainsFunc(ch.Services, func(service string) bool {
		n := g[service]
		return n != nil && (n.isServer || n.isUnknown) &&
			!slices.ContainsFunc(slices.Collect(maps.Keys(n.names)), func(name string) bool { return isCalled[name] })
	})
}

// transitiveCallers returns the services, and those from which a call or a message may reach them.
func (g graph) transitiveCallers(services []string) map[string]bool {
	targets, isProvided := slices.Clone(services), g.provided()
	for service, n := range g {
		if n.isUnknown {
			targets = append(targets, service)
		}
	}
	return g.reachable(targets, func(callee, caller string) bool { return g[caller].mayCall(g[callee], isProvided) })
}

// mayCall reports whether the service may reach another one directly. callee is nil if it has no reports.
func (n *node) mayCall(callee *node, isProvided map[string]bool) bool {
	if callee == nil {
		callee = &node{isUnknown: true, consumes: true}
	}
	for name := range n.references {
		if callee.names[name] || callee.isUnknown && !isProvided[name] {
			return true
		}
	}
	return n.mayProduce && callee.consumes
}
