package reporting

import (
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// graph is the graph of declared calls: what the processes of each service provide, call, send and subscribe to. It also
// knows a call that no request has made yet. Package counts has the graph of observed calls.
type graph map[string]*node

type node struct {
	names, references    map[string]bool
	sends, subscribes    []string // topics
	isUnknown            bool     // it may provide and call more
	isPartial            bool     // a report has left something out
	hasReport, hasCensus bool
	isServer, hasWorker  bool
	consumes, mayProduce bool
}

func newGraph(reports []sdk.Report) graph {
	g := graph{}
	for i := range reports {
		service := reports[i].Identity.Service
		if g[service] == nil {
			g[service] = &node{names: map[string]bool{withoutVersion(service): true}, references: map[string]bool{}, hasReport: true}
		}
		g[service].addProcess(&reports[i])
	}
	return g
}

// withoutVersion removes the version and the group of an interface, because a reference may match several.
func withoutVersion(name string) string {
	name, _, _ = strings.Cut(name, ":")
	return name
}

func (n *node) addProcess(r *sdk.Report) {
	parts, err := sdk.ReadSections[inventory.Inventory](r, inventory.Section)
	records, _ := sdk.ReadSections[inventory.Records](r, inventory.RecordsSection) // unreadable counts as absent
	isPartial := err != nil || r.Identity.Version == sdk.Guarded
	for _, in := range parts {
		isPartial = isPartial || in.IsCut
		for name := range in.Interfaces {
			n.names[withoutVersion(name)], n.isServer = true, true
		}
		for _, name := range in.References {
			n.references[withoutVersion(name)] = true
		}
		for name, group := range in.Groups {
			n.hasWorker = n.hasWorker || inventory.IsWorker(name)
			n.subscribes = appendTopics(n.subscribes, slices.Collect(maps.Keys(group.Topics)))
		}
	}
	for _, registered := range records {
		for _, name := range slices.Concat(slices.Collect(maps.Values(registered.Groups))...) {
			n.names[name], n.isServer = true, true
		}
	}
	n.isPartial = n.isPartial || isPartial
	n.isUnknown = n.isUnknown || isPartial || len(parts)+len(records) == 0
	n.consumes = n.consumes || slices.Contains(r.Caps, sdk.KindMQ)
	n.mayProduce = n.mayProduce || slices.ContainsFunc(r.Caps, func(part string) bool { return strings.HasPrefix(part, sdk.KindMQ) })
}

// addCensus adds the topics to which a process has sent, and the names that it calls through DNS.
func (n *node) addCensus(r *sdk.Report) {
	sections, _ := sdk.ReadSections[census.Census](r, census.Section) // unreadable counts as absent
	for _, c := range sections {
		n.hasCensus = true
		n.isPartial = n.isPartial || c.IsCut && n.mayProduce
		n.sends = appendTopics(n.sends, c.Facts[census.SentTopics])
		for _, name := range c.Facts[census.DNSCallees] {
			n.references[name] = true
		}
	}
}

// appendTopics adds the missing topics, without the namespace that a client of RocketMQ puts before them.
func appendTopics(list, topics []string) []string {
	for _, topic := range topics {
		if topic = topic[strings.LastIndexByte(topic, '%')+1:]; !slices.Contains(list, topic) {
			list = append(list, topic)
		}
	}
	return list
}

// provided returns the names of all services and their interfaces.
func (g graph) provided() map[string]bool {
	names := map[string]bool{}
	for _, n := range g {
		maps.Copy(names, n.names)
	}
	return names
}

// reachable returns some services, and those at the end of each chain of links from them.
func (g graph) reachable(services []string, isLinked func(from, to string) bool) map[string]bool {
	found := map[string]bool{}
	for _, service := range services {
		found[service] = true
	}
	for next := slices.Clone(services); len(next) > 0; next = next[1:] {
		for service := range g {
			if !found[service] && isLinked(next[0], service) {
				found[service] = true
				next = append(next, service)
			}
		}
	}
	return found
}

// SendersTo returns the services whose processes have sent a message through the SDK to a topic of a base group, sorted.
func SendersTo(reports []sdk.Report, group string) (senders []string) {
	var topics []string
	g := newGraph(reports)
	for i := range reports {
		r := &reports[i]
		g[r.Identity.Service].addCensus(r)
		parts, _ := sdk.ReadSections[inventory.Inventory](r, inventory.Section) // unreadable counts as absent
		for _, in := range parts {
			topics = appendTopics(topics, slices.Collect(maps.Keys(in.Groups[group].Topics)))
		}
	}
	for service, n := range g {
		if slices.ContainsFunc(n.sends, func(topic string) bool { return slices.Contains(topics, topic) }) {
			senders = append(senders, service)
		}
	}
	slices.Sort(senders)
	return senders
}
