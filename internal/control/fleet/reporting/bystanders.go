package reporting

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Relations divides the unchanged services of a channel. A service that has never reported may be in neither list.
type Relations struct {
	// Neighbors have a chain of calls or messages to or from a changed service, or their reports cannot rule one out.
	Neighbors []string `yaml:"neighbors,omitempty"`
	// Bystanders have no such chain.
	Bystanders []string `yaml:"bystanders,omitempty"`
}

// Update returns the relations after a complete read of the reports. A neighbour stays one, because a process that
// crashes takes its part of the chain out of the reports. A bystander stays one while it has no process.
func (r Relations) Update(ch *sdk.Channel, unchanged []string, reports []sdk.Report) (next Relations) {
	if !slices.ContainsFunc(unchanged, func(service string) bool { return !slices.Contains(r.Neighbors, service) }) {
		return Relations{Neighbors: unchanged}
	}
	changed := slices.DeleteFunc(slices.Clone(ch.Services), func(service string) bool { return slices.Contains(unchanged, service) })
	g := newGraph(reports)
	for i := range reports {
		g[reports[i].Identity.Service].addCensus(&reports[i])
	}
	for _, service := range ch.Services {
		if g[service] == nil {
			g[service] = &node{names: map[string]bool{service: true}}
		}
	}
	isProvided := g.provided()
	upstream := g.reachable(changed, func(callee, caller string) bool { return g[caller].givesWork(g[callee], isProvided) })
	downstream := g.reachable(slices.Concat(changed, g.consumersOfUnknownSenders()), func(caller, callee string) bool {
		return g[caller].givesWork(g[callee], isProvided)
	})
	for _, service := range unchanged {
		switch {
		case upstream[service], downstream[service], slices.Contains(r.Neighbors, service):
			next.Neighbors = append(next.Neighbors, service)
		case g[service].hasReport, slices.Contains(r.Bystanders, service):
			next.Bystanders = append(next.Bystanders, service)
		}
	}
	return next
}

// hidesWork reports whether the service may provide, call or send more than its reports say.
func (n *node) hidesWork() bool { return n.isPartial || n.hasReport && !n.hasCensus }

// givesWork reports whether the service may call another one directly, or send it messages.
func (n *node) givesWork(to *node, isProvided map[string]bool) bool {
	for name := range n.references {
		if to.names[name] || to.hidesWork() && !isProvided[name] {
			return true
		}
	}
	return n.hidesWork() || slices.ContainsFunc(n.sends, func(topic string) bool { return slices.Contains(to.subscribes, topic) })
}

// consumersOfUnknownSenders returns the services with a worker, or with a topic to which no process has sent through
// the SDK. A changed service may be the sender.
func (g graph) consumersOfUnknownSenders() (consumers []string) {
	isSent := map[string]bool{}
	for _, n := range g {
		for _, topic := range n.sends {
			isSent[topic] = true
		}
	}
	for service, n := range g {
		if n.hasWorker || slices.ContainsFunc(n.subscribes, func(topic string) bool { return !isSent[topic] }) {
			consumers = append(consumers, service)
		}
	}
	return consumers
}
