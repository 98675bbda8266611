package reporting

import (
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Reach says which services get the calls and messages of others. It has only the links that reports name, so a service
// without the SDK does not seem to reach all others.
type Reach struct{ receivers map[string][]string }

// ReadReach returns the links in the reports.
func ReadReach(reports []sdk.Report) Reach {
	g := newGraph(reports)
	for i := range reports {
		g[reports[i].Identity.Service].addCensus(&reports[i])
	}
	providers, consumers := map[string][]string{}, map[string][]string{}
	for service, n := range g {
		for name := range n.names {
			providers[name] = append(providers[name], service)
		}
		for _, topic := range n.subscribes {
			consumers[topic] = append(consumers[topic], service)
		}
	}
	r := Reach{map[string][]string{}}
	for service, n := range g {
		for name := range n.references {
			r.receivers[service] = append(r.receivers[service], providers[name]...)
		}
		for _, topic := range n.sends {
			r.receivers[service] = append(r.receivers[service], consumers[topic]...)
		}
	}
	return r
}

// From returns the services that get work from some senders, also through others, sorted. A sender is among them only
// if a chain leads to it.
func (r Reach) From(senders ...string) []string {
	found := map[string]bool{}
	for next := slices.Clone(senders); len(next) > 0; next = next[1:] {
		for _, receiver := range r.receivers[next[0]] {
			if !found[receiver] {
				found[receiver] = true
				next = append(next, receiver)
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// SendersAmong returns those of some services from which a receiver gets work. If some of them give it work directly,
// it returns only these.
func (r Reach) SendersAmong(services []string, receiver string) []string {
	direct := slices.DeleteFunc(slices.Clone(services), func(s string) bool { return !slices.Contains(r.receivers[s], receiver) })
	if len(direct) > 0 {
		return direct
	}
	return slices.DeleteFunc(slices.Clone(services), func(s string) bool { return !slices.Contains(r.From(s), receiver) })
}

// neighborWitnesses is the least number of a neighbour's processes that count its calls, if it has as many. The neighbour
// may restart at any time, which draws new ranks; with this number, it then almost never lacks a witness.
const neighborWitnesses = 8

// WithNeighbors returns the scope with the services outside the channel that get work from its services. A neighbour
// stays one, because a process that crashes takes its part of the chain out of the reports.
func (s Scope) WithNeighbors(services []string, reports []sdk.Report, earlier map[string]int) Scope {
	processes := map[string]int{}
	for i := range reports {
		processes[reports[i].Identity.Service]++
	}
	s.Neighbors = map[string]int{}
	maps.Copy(s.Neighbors, earlier)
	for _, service := range ReadReach(reports).From(services...) {
		s.Neighbors[service] = outcome.Ranks - 1
		if n := processes[service]; n > neighborWitnesses && !s.Includes(service) { // [Allot] chooses those of an included service
			s.Neighbors[service] = outcome.Ranks * max(neighborWitnesses, n/witnessRatio) / n
		}
	}
	maps.DeleteFunc(s.Neighbors, func(service string, _ int) bool { return slices.Contains(services, service) })
	return s
}

// HasNeighbor reports whether a service is in [Scope.Neighbors].
func (s Scope) HasNeighbor(service string) bool {
	_, isListed := s.Neighbors[service]
	return isListed
}

// IsOnlyNeighbor reports whether the verdict needs the reports of a service that the release does not depend on.
func (s Scope) IsOnlyNeighbor(service string) bool {
	return s.HasNeighbor(service) && !s.Includes(service)
}

// hasLargeNeighbor reports whether some processes of a neighbour are no witnesses.
func (s Scope) hasLargeNeighbor() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(s.Neighbors)), func(highest int) bool { return highest < outcome.Ranks-1 })
}

// isServiceColorKey reports whether a key of [sdk.Reporting.Witnesses] has a colour.
func isServiceColorKey(key string) bool {
	return slices.ContainsFunc([]sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green}, func(c sdk.Color) bool { return strings.HasSuffix(key, "/"+c.String()) })
}
