package crossings

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"slices"
	"strings"
	"unique"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// LoadBalancer is the reason that a process reports if a load balancer selected an instance that
// the router had excluded.
const LoadBalancer sdk.Reason = "load-balancer"

// Reasons that the checker derives from the trace.
const (
	Message     sdk.Reason = "message"     // a message was handled later, by the colour that served then
	Plain       sdk.Reason = "plain"       // after a service without the SDK, which did not forward the decisions
	Gap         sdk.Reason = "gap"         // spans between the two are missing
	Unexplained sdk.Reason = "unexplained" // no known reason
)

// Crossing is a request that changed its colour.
type Crossing struct {
	Trace   string     `json:"trace"`
	Channel string     `json:"channel"`
	From    sdk.Color  `json:"from"`
	To      sdk.Color  `json:"to"`
	Reason  sdk.Reason `json:"reason"`
	Allowed bool       `json:"allowed"`
	Path    []Hop      `json:"path"` // from the first known span to the span with the other colour
}

// Hop is a span on the path of a request.
type Hop struct {
	Service string    `json:"service"`
	Name    string    `json:"name"`
	Color   sdk.Color `json:"color,omitempty"` // in the channel of the crossing, if the span contains it
}

// String returns one line with channel, colours, reason and path.
func (c *Crossing) String() string {
	var b strings.Builder
	b.WriteString(c.Channel + ": " + c.From.String() + " → " + c.To.String() + ", " + string(c.Reason) + ":")
	for i, h := range c.Path {
		if i > 0 {
			b.WriteString(" →")
		}
		b.WriteString(" " + h.Service)
		if h.Color != sdk.Neutral {
			b.WriteString("/" + h.Color.String())
		}
		b.WriteString(" " + h.Name)
	}
	return b.String()
}

// spanNode is the compact form of a span, because the checker keeps many of them.
type spanNode struct {
	id, parent        SpanID
	service, name     unique.Handle[string]
	isConsumer        bool
	marks             []colorMark
	reportedCrossings []Left
}

// colorMark is the colour that a process used for a channel.
type colorMark struct {
	channel unique.Handle[string]
	color   sdk.Color
	source  unique.Handle[sdk.Reason]
}

func newSpanNode(s *Span) spanNode {
	n := spanNode{id: s.ID, parent: s.Parent, service: unique.Make(s.Service), name: unique.Make(s.Name), isConsumer: s.Consumer, reportedCrossings: s.Left}
	if s.Trail == "" && s.Channel == "" {
		return n
	}
	var buf [8]sdk.Decision
	_, _, ds, err := tracing.Parse(s.Trail, buf[:0])
	if (err != nil || len(ds) == 0) && s.Channel != "" && s.Color != sdk.Neutral {
		ds = append(buf[:0], sdk.Decision{Channel: s.Channel, Color: s.Color})
	}
	for _, d := range ds {
		m := colorMark{unique.Make(d.Channel), d.Color, unique.Make(sdk.None)}
		if d.Channel == s.Channel {
			m.source = unique.Make(s.Source)
		}
		n.marks = append(n.marks, m)
	}
	return n
}

func (n *spanNode) colorMarkForChannel(channel unique.Handle[string]) (colorMark, bool) {
	for _, m := range n.marks {
		if m.channel == channel {
			return m, true
		}
	}
	return colorMark{}, false
}

// traceCheck is the state while one trace is checked.
type traceCheck struct {
	trace          TraceID
	nodes          []spanNode
	byID           map[SpanID]*spanNode
	rootByChannel  map[unique.Handle[string]]*spanNode // by channel: reference for spans without a decision above them
	remainingSteps int                                 // remaining steps, so that spans from other systems cannot take too much time
}

// The number of steps from spans to their parents in one trace is limited to baseStepBudget, and
// stepBudgetPerSpan more for each span.
const (
	baseStepBudget    = 1_000_000
	stepBudgetPerSpan = 100
)

// findCrossings calls found for each crossing of a trace; marked is false if no span has a decision. The result
// depends only on the set of spans, not on their order.
//
// findCrossings compares each span with a colour with the nearest span above it that has one for the same
// channel. If there is none, the channel was decided below the root, or spans above are missing.
// findCrossings compares such spans with the first of them.
func findCrossings(trace TraceID, nodes []spanNode, found func(Crossing)) (marked bool) {
	for i := range nodes {
		marked = marked || len(nodes[i].marks) > 0
	}
	if !marked {
		return false
	}
	j := &traceCheck{trace, slices.Clone(nodes), map[SpanID]*spanNode{}, map[unique.Handle[string]]*spanNode{}, baseStepBudget + stepBudgetPerSpan*len(nodes)}
	slices.SortStableFunc(j.nodes, func(a, b spanNode) int {
		return cmp.Or(bytes.Compare(a.id[:], b.id[:]), cmp.Compare(len(b.marks), len(a.marks)))
	})
	for i := range j.nodes {
		n := &j.nodes[i]
		if same := j.byID[n.id]; same != nil { // a duplicate, or both ends of a call with a shared ID
			same.reportedCrossings = append(same.reportedCrossings, n.reportedCrossings...)
			continue
		}
		n.reportedCrossings = slices.Clip(n.reportedCrossings) // the array belongs to the caller
		j.byID[n.id] = n
	}
	for _, complete := range []bool{true, false} {
		for i := range j.nodes {
			n := &j.nodes[i]
			if j.byID[n.id] != n {
				continue
			}
			for _, m := range n.marks {
				if c, ok := j.crossingAtSpan(n, m, complete); ok {
					found(c)
				}
			}
		}
	}
	return true
}

// crossingAtSpan returns the crossing that led to a span, if there is one. If complete is true, it
// handles only spans with a known path to the root, otherwise only the other spans.
func (j *traceCheck) crossingAtSpan(n *spanNode, m colorMark, complete bool) (Crossing, bool) {
	above, whole := j.nearestColoredAncestor(n, m.channel)
	if whole != complete {
		return Crossing{}, false
	}
	first := j.rootByChannel[m.channel]
	if above == nil && first == nil {
		j.rootByChannel[m.channel] = n
		return Crossing{}, false
	}
	from := above
	if from == nil {
		from = first
	}
	was, _ := from.colorMarkForChannel(m.channel)
	if was.color == m.color {
		return Crossing{}, false
	}
	c := Crossing{
		Trace: hex.EncodeToString(j.trace[:]), Channel: m.channel.Value(), From: was.color, To: m.color,
		Reason: j.crossingReason(n, above, m), Path: j.path(n, m.channel),
	}
	if above == nil && !whole && c.Reason != Message {
		c.Reason = Gap
	}
	return c, true
}

// nearestColoredAncestor returns the nearest span above n with a colour for the channel. whole is true if the path
// to that span, or otherwise to the root, is complete.
func (j *traceCheck) nearestColoredAncestor(n *spanNode, channel unique.Handle[string]) (above *spanNode, whole bool) {
	for range j.nodes {
		if j.remainingSteps--; j.remainingSteps < 0 {
			break
		}
		if n.parent == (SpanID{}) {
			return nil, true
		}
		if n = j.byID[n.parent]; n == nil {
			return nil, false
		}
		if _, ok := n.colorMarkForChannel(channel); ok {
			return n, true
		}
	}
	return nil, false // a cycle, or too many steps
}

// crossingReason returns why n has another colour than above: the reason that the caller reported, or
// otherwise the one that follows from the spans in between.
func (j *traceCheck) crossingReason(n, above *spanNode, m colorMark) sdk.Reason {
	message, formatError, caller := n.isConsumer, false, n.service
	for at, steps := j.byID[n.parent], 0; at != nil && steps < len(j.nodes) && j.remainingSteps > 0; at, steps = j.byID[at.parent], steps+1 {
		j.remainingSteps -= 1 + len(at.reportedCrossings)
		if caller == n.service {
			caller = at.service
		}
		for _, l := range at.reportedCrossings {
			if at.service == caller && l.Channel == m.channel.Value() && (l.Color == m.color || l.Color == sdk.Neutral) {
				return l.Reason
			}
		}
		if at == above {
			break
		}
		message = message || at.isConsumer
		formatError = formatError || above != nil && at.service != above.service && at.service != n.service
	}
	switch source := m.source.Value(); {
	case message:
		return Message
	case source == sdk.Late:
		return sdk.Late
	case source == sdk.OwnColor, formatError: // no decisions arrived, or a service in between does not support colours
		return Plain
	case above == nil: // decided below the root
		return sdk.Late
	}
	return Unexplained
}

// maxPathSpans is the maximum number of spans in the path of a crossing. Longer paths lose their first
// spans.
const maxPathSpans = 32

func (j *traceCheck) path(n *spanNode, channel unique.Handle[string]) []Hop {
	var hops []Hop
	for ; n != nil && len(hops) < maxPathSpans; n = j.byID[n.parent] {
		m, _ := n.colorMarkForChannel(channel)
		hops = append(hops, Hop{n.service.Value(), n.name.Value(), m.color})
	}
	slices.Reverse(hops)
	return hops
}
