package reporting

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// DirectNeighbors returns the other services that may call one of the services, send it messages or consume its messages,
// sorted.
func DirectNeighbors(reports []sdk.Report, services []string) (neighbors []string) {
	g := newGraph(reports)
	for i := range reports {
		g[reports[i].Identity.Service].addCensus(&reports[i])
	}
	isProvided := g.provided()
	for name, other := range g {
		isNeighbor := slices.ContainsFunc(services, func(service string) bool {
			own := g[service]
			if own == nil { // it is down
				own = &node{names: map[string]bool{service: true}, isPartial: true}
			}
			return other.givesWork(own, isProvided) || slices.ContainsFunc(own.sends, func(topic string) bool { return slices.Contains(other.subscribes, topic) })
		})
		if isNeighbor && !slices.Contains(services, name) {
			neighbors = append(neighbors, name)
		}
	}
	slices.Sort(neighbors)
	return neighbors
}
