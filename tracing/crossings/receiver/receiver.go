// Package receiver checks the traces of a running system for cross-colour calls.
//
// A [Receiver] receives spans by OTLP over HTTP, as an OpenTelemetry Collector or SDK sends them
// to any backend. It uses package crossings to check them and exports the counts as a Prometheus
// collector. It needs all spans of a trace, so run it next to the trace backend: a single process
// sees only its own spans.
package receiver

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/bluegreen-go/bluegreen/tracing"
	"github.com/bluegreen-go/bluegreen/tracing/crossings"
)

// Path is the standard path for traces in OTLP over HTTP.
const Path = "/v1/traces"

// Idle is the time without new spans after which a trace is checked. Exporters send in batches,
// every five seconds by default.
const Idle = 30 * time.Second

// maxBody is the maximum size of a request, before and after decompression.
const maxBody = 20 << 20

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
func (r *Receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if req.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		http.Error(w, "want POST", http.StatusMethodNotAllowed)
		return
	}
	kind, _, _ := mime.ParseMediaType(req.Header.Get("Content-Type"))
	decode, answer := protobuf, ""
	switch kind {
	case "application/x-protobuf":
	case "application/json":
		decode, answer = crossings.Read, "{}"
	default:
		http.Error(w, "want application/x-protobuf or application/json", http.StatusUnsupportedMediaType)
		return
	}
	body, err := plain(w, req)
	var spans []crossings.Span
	if err == nil {
		err = decode(body, func(s crossings.Span) { spans = append(spans, s) })
	}
	if err != nil {
		code := http.StatusBadRequest
		if _, large := errors.AsType[*http.MaxBytesError](err); large {
			code = http.StatusRequestEntityTooLarge
		}
		http.Error(w, err.Error(), code)
		return
	}
	r.add(spans)
	w.Header().Set("Content-Type", kind)
	_, _ = io.WriteString(w, answer)
}

// plain returns the decompressed body, limited in size.
func plain(w http.ResponseWriter, req *http.Request) (io.Reader, error) {
	body := http.MaxBytesReader(w, req.Body, maxBody)
	switch encoding := req.Header.Get("Content-Encoding"); encoding {
	case "", "identity":
		return body, nil
	case "gzip":
		zipped, err := gzip.NewReader(body)
		if err != nil {
			return nil, fmt.Errorf("gzip: %w", err)
		}
		return http.MaxBytesReader(w, zipped, maxBody), nil
	default:
		return nil, fmt.Errorf("content encoding %q: want gzip or none", encoding)
	}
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

// protobuf works like [crossings.Read] for protobuf.
func protobuf(in io.Reader, each func(crossings.Span)) error {
	raw, err := io.ReadAll(in)
	if err != nil {
		return err
	}
	var data tracepb.TracesData // has the same wire format as an export request
	if err := proto.Unmarshal(raw, &data); err != nil {
		return err
	}
	for _, rs := range data.GetResourceSpans() {
		service := ""
		for _, a := range rs.GetResource().GetAttributes() {
			if a.GetKey() == crossings.ServiceName {
				service = a.GetValue().GetStringValue()
			}
		}
		for _, ss := range rs.GetScopeSpans() {
			for _, s := range ss.GetSpans() {
				each(spanOf(s, service))
			}
		}
	}
	return nil
}

func spanOf(from *tracepb.Span, service string) crossings.Span {
	s := crossings.Span{Service: service, Name: from.GetName(), Consumer: from.GetKind() == tracepb.Span_SPAN_KIND_CONSUMER}
	copy(s.Trace[:], from.GetTraceId())
	copy(s.ID[:], from.GetSpanId())
	copy(s.Parent[:], from.GetParentSpanId())
	for _, a := range from.GetAttributes() {
		s.Attribute(a.GetKey(), a.GetValue().GetStringValue())
	}
	for _, e := range from.GetEvents() {
		if e.GetName() != tracing.EventCrossing {
			continue
		}
		var l crossings.Left
		for _, a := range e.GetAttributes() {
			l.Attribute(a.GetKey(), a.GetValue().GetStringValue())
		}
		s.Left = append(s.Left, l)
	}
	return s
}

var (
	spansDesc     = prometheus.NewDesc("bluegreen_trace_spans_total", "Spans received for the check of traces.", nil, nil)
	tracesDesc    = prometheus.NewDesc("bluegreen_traces_total", "Traces judged.", nil, nil)
	splitDesc     = prometheus.NewDesc("bluegreen_traces_split_total", "Traces judged in parts, since spans came after they were judged.", nil, nil)
	crossingsDesc = prometheus.NewDesc("bluegreen_trace_crossings_total", "Requests that went on with another colour than they had, found in traces.",
		[]string{"channel", "reason", "allowed"}, nil)
)

// Describe implements prometheus.Collector.
func (r *Receiver) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{spansDesc, tracesDesc, splitDesc, crossingsDesc} {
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
	send(splitDesc, s.Split)
	for _, c := range s.Counts {
		send(crossingsDesc, c.Count, c.Channel, string(c.Reason), strconv.FormatBool(c.Allowed))
	}
}
