package tally

import (
	"cmp"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Edge counts the calls from one service to another, by the colour of the callee.
type Edge struct {
	From, To        string
	Calls           sdk.PerColor[int64]
	NeutralCalls    int64 // calls to services without colours
	CrossColorCalls int64 // cross-colour calls within a channel
}

type edgeKey struct{ from, to string }

// countEdges counts the calls of a request below the node from. watched reports whether the request had
// to stay on one colour in a channel.
func (c *Collector) countEdges(from *CallNode, to *CallNode, watched func(channel string) bool) {
	if c.edges == nil {
		c.edges = map[edgeKey]*Edge{}
	}
	e := c.edges[edgeKey{from.Service, to.Service}]
	if e == nil {
		e = &Edge{From: from.Service, To: to.Service}
		c.edges[edgeKey{from.Service, to.Service}] = e
	}
	e.Calls = e.Calls.With(to.Color, e.Calls.Of(to.Color)+1)
	channel, in := c.channels[to.Service]
	switch {
	case to.Color == sdk.Neutral:
		e.NeutralCalls++
	case in && c.channels[from.Service] == channel && from.Color != to.Color && watched(channel):
		e.CrossColorCalls++
	}
	for _, next := range to.Calls {
		c.countEdges(to, next, watched)
	}
}

// Edges returns the calls between services, sorted by caller and callee.
func (c *Collector) Edges() []Edge {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make([]Edge, 0, len(c.edges))
	for e := range maps.Values(c.edges) {
		all = append(all, *e)
	}
	slices.SortFunc(all, func(a, b Edge) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	return all
}
