package crossings

import (
	"cmp"
	"container/list"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// allowedReasons contains the reasons that the guarantees list: no instance of the colour, a channel
// that the root did not know, a service without the SDK, a message that was handled later. It
// also contains missing spans. An abort and a forced step appear as corrected.
var allowedReasons = []sdk.Reason{sdk.Corrected, sdk.Empty, sdk.Late, Plain, Message, Gap}

// Allowed returns the reasons for which a request may change its colour.
func Allowed() []sdk.Reason { return slices.Clone(allowedReasons) }

// Option configures a [Checker].
type Option interface{ apply(*Checker) }

type optionFunc func(*Checker)

func (f optionFunc) apply(c *Checker) { f(c) }

// WithAllowed sets the reasons that are allowed; the default is [Allowed].
func WithAllowed(reasons ...sdk.Reason) Option {
	return optionFunc(func(c *Checker) { c.allowedReasons = reasons })
}

// DefaultWindow is the default for [WithWindow].
const DefaultWindow = 500_000

// WithWindow sets the maximum number of spans that the checker keeps while it waits for more
// spans of their traces. Beyond it, the traces that have waited longest for a new span are
// checked first. A trace with more spans than half of the window is checked in parts.
func WithWindow(spans int) Option {
	return optionFunc(func(c *Checker) { c.maxBufferedSpans = max(1, spans) })
}

// WithFound sets a function that is called for each crossing when its trace is checked.
func WithFound(f func(Crossing)) Option { return optionFunc(func(c *Checker) { c.onCrossing = f }) }

// Checker groups spans by trace and checks the traces. It is not safe for concurrent use.
type Checker struct {
	allowedReasons   []sdk.Reason
	maxBufferedSpans int
	onCrossing       func(Crossing)

	traces                map[TraceID]*list.Element
	tracesByLastSpan      list.List // of *pendingTrace, sorted by the time of the last span, oldest first
	spanCount             int
	recentlyCheckedTraces [2]map[TraceID]struct{} // traces checked recently: the newer half and the older half
	summary               Summary
	counts                map[Count]int // the key has Count 0
}

// pendingTrace is a trace that has not been checked yet.
type pendingTrace struct {
	id         TraceID
	lastSpanAt time.Time
	nodes      []spanNode
}

// Summary contains the counts of a [Checker].
type Summary struct {
	Spans  int     `json:"spans"`
	Traces int     `json:"traces"` // checked traces
	Marked int     `json:"marked"` // checked traces with decisions; the others contain no colours
	Split  int     `json:"split"`  // traces checked in several parts, because spans arrived after the check
	Counts []Count `json:"counts"` // counts of crossings
}

// Count is the number of crossings of one kind.
type Count struct {
	Channel string     `json:"channel"`
	Reason  sdk.Reason `json:"reason"`
	Allowed bool       `json:"allowed"`
	Count   int        `json:"count"`
}

// New returns a checker.
func New(opts ...Option) *Checker {
	c := &Checker{allowedReasons: allowedReasons, maxBufferedSpans: DefaultWindow, onCrossing: func(Crossing) {}, traces: map[TraceID]*list.Element{}, counts: map[Count]int{}}
	c.recentlyCheckedTraces[0] = map[TraceID]struct{}{}
	for _, o := range opts {
		o.apply(c)
	}
	return c
}

// Add adds a span that arrived at the given time. Only [Checker.Settle] uses the time.
func (c *Checker) Add(s Span, at time.Time) {
	c.summary.Spans++
	e := c.traces[s.Trace]
	if e == nil {
		c.countSplitTrace(s.Trace)
		e = c.tracesByLastSpan.PushBack(&pendingTrace{id: s.Trace})
		c.traces[s.Trace] = e
	} else {
		c.tracesByLastSpan.MoveToBack(e)
	}
	h, _ := e.Value.(*pendingTrace)
	h.lastSpanAt = at
	s = s.truncated()
	h.nodes = append(h.nodes, newSpanNode(&s))
	c.spanCount++
	if len(h.nodes) > c.maxBufferedSpans/2 { // an endless trace must leave room for the others
		c.checkTrace(e)
	}
	for c.spanCount > c.maxBufferedSpans {
		c.checkTrace(c.tracesByLastSpan.Front())
	}
}

// countSplitTrace counts a trace that was already checked, because another span has arrived.
func (c *Checker) countSplitTrace(id TraceID) {
	for _, gone := range c.recentlyCheckedTraces {
		if _, was := gone[id]; was {
			c.summary.Split++
			return
		}
	}
}

func (c *Checker) checkTrace(e *list.Element) {
	h, _ := c.tracesByLastSpan.Remove(e).(*pendingTrace)
	delete(c.traces, h.id)
	if len(c.recentlyCheckedTraces[0]) > c.maxBufferedSpans/8 {
		c.recentlyCheckedTraces = [2]map[TraceID]struct{}{{}, c.recentlyCheckedTraces[0]}
	}
	c.recentlyCheckedTraces[0][h.id] = struct{}{}
	c.spanCount -= len(h.nodes)
	c.summary.Traces++
	marked := findCrossings(h.id, h.nodes, func(x Crossing) {
		x.Allowed = slices.Contains(c.allowedReasons, x.Reason)
		c.count(Count{Channel: x.Channel, Reason: x.Reason, Allowed: x.Allowed})
		c.onCrossing(x)
	})
	if marked {
		c.summary.Marked++
	}
}

// maxCrossingKinds limits the number of counts, because the names of channels and reasons come from
// spans.
const maxCrossingKinds = 1000

func (c *Checker) count(k Count) {
	if _, known := c.counts[k]; !known && len(c.counts) >= maxCrossingKinds {
		k.Channel, k.Reason = "(others)", Unexplained
	}
	c.counts[k]++
}

// Settle checks the traces that received their last span before the given time.
func (c *Checker) Settle(before time.Time) {
	for e := c.tracesByLastSpan.Front(); e != nil; e = c.tracesByLastSpan.Front() {
		if h, _ := e.Value.(*pendingTrace); !h.lastSpanAt.Before(before) {
			return
		}
		c.checkTrace(e)
	}
}

// End checks all remaining traces.
func (c *Checker) End() {
	for c.tracesByLastSpan.Len() > 0 {
		c.checkTrace(c.tracesByLastSpan.Front())
	}
}

// Summary returns the current counts.
func (c *Checker) Summary() Summary {
	s := c.summary
	s.Counts = make([]Count, 0, len(c.counts))
	for k, n := range c.counts {
		k.Count = n
		s.Counts = append(s.Counts, k)
	}
	slices.SortFunc(s.Counts, func(a, b Count) int {
		return cmp.Or(cmp.Compare(a.Channel, b.Channel), cmp.Compare(a.Reason, b.Reason))
	})
	return s
}
