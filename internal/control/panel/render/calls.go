package render

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// callsView is the call graph of a channel, with its cross-colour calls.
type callsView struct {
	HasTraces                      bool // without them, cross-colour calls are unknown
	Problem                        error
	Marks                          map[string]string // by service
	Crossings                      []state.Crossing
	Width, Height                  int
	Nodes                          []graphNode
	Edges                          []graphEdge
	CrossColorEdges                []state.Edge // replaces a graph that would be too large
	EdgeCount, CrossColorEdgeCount int
}

type graphNode struct {
	Name          string
	Mark          string
	X, Y          int
	Width, Height int
	IsInChannel   bool // the service belongs to the channel
}

// graphEdge is an edge of the graph with its position.
type graphEdge struct {
	state.Edge
	Path        string
	CalledColor string // colour of the called processes: blue, green, both or neutral
}

// Sizes of the call graph.
const (
	maxNodes     = 24
	minNodeWidth = 88
	letterWidth  = 8
	nodePadding  = 10
	nodeHeight   = 42
	nodeGapX     = 32
	nodeGapY     = 18
)

func newCallsView(channel *state.Channel, f state.Result[state.Traffic]) callsView {
	ch := channel.Doc
	out := callsView{HasTraces: f.Problem != nil || len(f.Value.Edges)+len(f.Value.Crossings) > 0, Problem: f.Problem, Marks: markFaults(channel)}
	for _, c := range f.Value.Crossings {
		if c.Channel == ch.Name && c.Count > 0 {
			out.Crossings = append(out.Crossings, c)
		}
	}
	slices.SortFunc(out.Crossings, func(a, b state.Crossing) int { return cmp.Compare(a.Reason, b.Reason) })
	var edges []state.Edge
	for _, e := range channel.Calls.AddTo(f.Value.Edges) {
		if ch.Has(e.From) || ch.Has(e.To) {
			edges = append(edges, e)
			if e.Crossed > 0 {
				out.CrossColorEdgeCount++
			}
		}
	}
	slices.SortFunc(edges, func(a, b state.Edge) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	out.EdgeCount = len(edges)
	levels := assignColumns(edges)
	if len(levels) > maxNodes {
		for _, e := range edges {
			if e.Crossed > 0 {
				out.CrossColorEdges = append(out.CrossColorEdges, e)
			}
		}
		return out
	}
	out.layOutGraph(ch, edges, levels)
	return out
}

// assignColumns assigns each service to a column to the right of its callers. It cuts cycles.
func assignColumns(edges []state.Edge) map[string]int {
	level := map[string]int{}
	for _, e := range edges {
		level[e.From], level[e.To] = 0, 0
	}
	for range level {
		moved := false
		for _, e := range edges {
			if e.From != e.To && level[e.To] <= level[e.From] && level[e.From]+1 < len(level) {
				level[e.To], moved = level[e.From]+1, true
			}
		}
		if !moved {
			break
		}
	}
	return level
}

func (c *callsView) layOutGraph(ch *sdk.Channel, edges []state.Edge, levels map[string]int) {
	names := make([]string, 0, len(levels))
	nodeWidth := minNodeWidth
	for name := range levels {
		names, nodeWidth = append(names, name), max(nodeWidth, letterWidth*len(name)+2*nodePadding)
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(levels[a], levels[b]), cmp.Compare(a, b)) })
	row, column, used := map[int]int{}, map[int]int{}, 0
	at := map[string]graphNode{}
	for _, name := range names {
		l := levels[name]
		if _, seen := column[l]; !seen { // levels that a cycle left empty get no column
			column[l], used = used, used+1
		}
		n := graphNode{
			Name: name, X: column[l] * (nodeWidth + nodeGapX), Y: row[l] * (nodeHeight + nodeGapY),
			Width: nodeWidth, Height: nodeHeight, IsInChannel: ch.Has(name), Mark: c.Marks[name],
		}
		row[l]++
		at[name] = n
		c.Nodes = append(c.Nodes, n)
		c.Width, c.Height = max(c.Width, n.X+nodeWidth), max(c.Height, n.Y+nodeHeight+nodeGapY)
	}
	for _, e := range edges {
		far := column[levels[e.To]]-column[levels[e.From]] > 1
		c.Edges = append(c.Edges, graphEdge{Edge: e, Path: edgePath(at[e.From], at[e.To], far) + arrowHead, CalledColor: calledColor(e)})
	}
}

// arrowHead continues a path that ends at the left side of a node.
const arrowHead = "m-7 -4l7 4l-7 4"

// edgePath returns the SVG path from one node to another. If far is set, the path runs below the
// nodes in between.
func edgePath(from, to graphNode, far bool) string {
	x1, y1, x2, y2 := from.X+from.Width, from.Y+nodeHeight/2, to.X, to.Y+nodeHeight/2
	if !far {
		middle := (x1 + x2) / 2
		return fmt.Sprintf("M%d %dC%d %d %d %d %d %d", x1, y1, middle, y1, middle, y2, x2, y2)
	}
	below := max(from.Y, to.Y) + nodeHeight + nodeGapY/2
	return fmt.Sprintf("M%d %dC%d %d %d %d %d %dH%dC%d %d %d %d %d %d", x1, y1, x1+nodeGapX/2, y1, x1+nodeGapX/4, below, x1+nodeGapX, below,
		x2-nodeGapX, x2-nodeGapX/4, below, x2-nodeGapX/2, y2, x2, y2)
}

func calledColor(e state.Edge) string {
	switch {
	case e.Calls.Blue > 0 && e.Calls.Green > 0:
		return "both"
	case e.Calls.Blue > 0:
		return sdk.Blue.String()
	case e.Calls.Green > 0:
		return sdk.Green.String()
	}
	return sdk.Neutral.String()
}
