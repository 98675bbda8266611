package tally

import (
	"cmp"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Edge counts the calls from one service to another, by the colour of the callee.
type Edge struct {
	From, To string
	Calls    sdk.PerColor[int64]
	Neutral  int64 // calls to services without colours
	Crossed  int64 // cross-colour calls within a channel
}

type pair struct{ from, to string }

// follow counts the calls of a request below the node from. watched reports whether the request had
// to stay on one colour in a channel.
func (c *Collector) follow(from *Node, to *Node, watched func(channel string) bool) {
	if c.edges == nil {
		c.edges = map[pair]*Edge{}
	}
	e := c.edges[pair{from.Service, to.Service}]
	if e == nil {
		e = &Edge{From: from.Service, To: to.Service}
		c.edges[pair{from.Service, to.Service}] = e
	}
	e.Calls = e.Calls.With(to.Color, e.Calls.Of(to.Color)+1)
	channel, in := c.channels[to.Service]
	switch {
	case to.Color == sdk.Neutral:
		e.Neutral++
	case in && c.channels[from.Service] == channel && from.Color != to.Color && watched(channel):
		e.Crossed++
	}
	for _, next := range to.Calls {
		c.follow(to, next, watched)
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
