// Package callgraph derives the panel's call graph from received traces. It is for development,
// where there is no Prometheus, and keeps only the newest spans in memory.
package callgraph

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/crossings"
	"github.com/bluegreen-go/bluegreen/internal/crossings/receiver"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const maxSpans = 20_000

// Recorder receives spans by OTLP over HTTP. The zero value is ready for concurrent use.
type Recorder struct {
	mu    sync.Mutex
	spans []crossings.Span
}

// ServeHTTP handles an export request.
func (r *Recorder) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	receiver.ServeExport(w, req, func(spans []crossings.Span) {
		for _, s := range spans {
			r.add(s)
		}
	})
}

func (r *Recorder) add(s crossings.Span) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.spans = append(r.spans[max(0, len(r.spans)+1-maxSpans):], s)
}

// Traffic implements the function for [panel.WithTraffic]. A span with a parent in another
// service counts as one call.
func (r *Recorder) Traffic(context.Context) (state.Traffic, error) {
	r.mu.Lock()
	spans := r.spans // add never changes an element
	r.mu.Unlock()
	edges := countCalls(spans)
	checker := crossings.New(crossings.WithFound(func(x crossings.Crossing) {
		hops := slices.CompactFunc(x.Path, func(a, b crossings.Hop) bool { return a.Service == b.Service })
		if n := len(hops); n > 1 {
			pair := [2]string{hops[n-2].Service, hops[n-1].Service}
			if e, ok := edges[pair]; ok {
				e.Crossed++
				edges[pair] = e
			}
		}
	}))
	for _, s := range spans {
		checker.Add(s, time.Time{})
	}
	checker.End()
	t := state.Traffic{Edges: slices.Collect(maps.Values(edges))}
	for _, c := range checker.Summary().Counts {
		t.Crossings = append(t.Crossings, state.Crossing{Channel: c.Channel, Reason: c.Reason, Count: int64(c.Count)})
	}
	return t, nil
}

// countCalls returns the calls by caller and callee.
func countCalls(spans []crossings.Span) map[[2]string]state.Edge {
	type spanID struct {
		trace crossings.TraceID
		span  crossings.SpanID
	}
	services := make(map[spanID]string, len(spans))
	for _, s := range spans {
		services[spanID{s.Trace, s.ID}] = s.Service
	}
	edges := map[[2]string]state.Edge{}
	for _, s := range spans {
		caller := services[spanID{s.Trace, s.Parent}]
		if caller == "" || caller == s.Service {
			continue
		}
		pair := [2]string{caller, s.Service}
		e := edges[pair]
		e.From, e.To = caller, s.Service
		if s.Color == sdk.Neutral {
			e.Neutral++
		} else {
			e.Calls = e.Calls.With(s.Color, e.Calls.Of(s.Color)+1)
		}
		edges[pair] = e
	}
	return edges
}
