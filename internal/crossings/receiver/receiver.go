// Package receiver checks the traces of a running system for cross-colour calls.
//
// This package is frozen: it stays compatible and gets fixes, but no new features.
// It is an extra: no release needs it.
//
// A [Receiver] receives spans by OTLP over HTTP, as an OpenTelemetry Collector or SDK sends them
// to any backend. It uses package crossings to check them and exports the counts as a Prometheus
// collector. It needs all spans of a trace, so run it next to the trace backend: a single process
// sees only its own spans.
package receiver

import (
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/bluegreen-go/bluegreen/internal/crossings"
)

// Path is the standard path for traces in OTLP over HTTP.
const Path = "/v1/traces"

// Idle is the time without new spans after which a trace is checked. Exporters send in batches,
// every five seconds by default.
const Idle = 30 * time.Second

// Receiver is an http.Handler for [Path] and a prometheus.Collector. Its methods may be called
// concurrently. Create one with [New]; it needs no Close.
type Receiver struct {
	mu      sync.Mutex
	checker *crossings.Checker
}

// New returns a receiver with a checker that has the options. A function from
// [crossings.WithFound] runs in the goroutine of a request or of a collection, one call at a
// time.
func New(opts ...crossings.Option) *Receiver { return &Receiver{checker: crossings.New(opts...)} }

// ServeHTTP handles an export request in protobuf or JSON.
func (r *Receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) { ServeExport(w, req, r.add) }

// ServeExport handles an export request like a [Receiver], for programs that process the spans
// themselves. It calls add with the spans only if the whole request is valid.
func ServeExport(w http.ResponseWriter, req *http.Request, add func([]crossings.Span)) {
	serve(w, req, add)
}

func (r *Receiver) add(spans []crossings.Span) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	for _, s := range spans {
		r.checker.Add(s, now)
	}
	r.checker.Settle(now.Add(-Idle))
}

var (
	spansDesc       = prometheus.NewDesc("bluegreen_trace_spans_total", "Spans received for the cross-colour call check.", nil, nil)
	tracesDesc      = prometheus.NewDesc("bluegreen_traces_total", "Traces checked for cross-colour calls.", nil, nil)
	splitTracesDesc = prometheus.NewDesc("bluegreen_traces_split_total", "Traces checked in parts, because spans arrived late.", nil, nil)
	crossingsDesc   = prometheus.NewDesc("bluegreen_trace_crossings_total", "Cross-colour calls found in traces.",
		[]string{"channel", "reason", "allowed"}, nil)
)

// Describe implements prometheus.Collector.
func (r *Receiver) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{spansDesc, tracesDesc, splitTracesDesc, crossingsDesc} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (r *Receiver) Collect(to chan<- prometheus.Metric) {
	r.mu.Lock()
	r.checker.Settle(time.Now().Add(-Idle))
	s := r.checker.Summary()
	r.mu.Unlock()
	send := func(d *prometheus.Desc, n int, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n), labels...)
	}
	send(spansDesc, s.Spans)
	send(tracesDesc, s.Traces)
	send(splitTracesDesc, s.Split)
	for _, c := range s.Counts {
		send(crossingsDesc, c.Count, c.Channel, string(c.Reason), strconv.FormatBool(c.Allowed))
	}
}
