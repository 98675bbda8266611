package receiver

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/metertest"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func attributes(pairs ...string) (as []*commonpb.KeyValue) {
	for i := 0; i < len(pairs); i += 2 {
		as = append(as, &commonpb.KeyValue{Key: pairs[i], Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: pairs[i+1]}}})
	}
	return as
}

// batch returns an export request with one span: the root of the trace, or a span below it.
func batch(t *testing.T, id byte, trail string, events ...*tracepb.Span_Event) []byte {
	t.Helper()
	s := &tracepb.Span{TraceId: make([]byte, 16), SpanId: []byte{id, 0, 0, 0, 0, 0, 0, 0}, Name: "get", Attributes: attributes("bluegreen.trail", trail), Events: events}
	s.TraceId[0] = 1
	if id > 1 {
		s.ParentSpanId = []byte{1, 0, 0, 0, 0, 0, 0, 0}
	}
	raw, err := proto.Marshal(&tracepb.TracesData{ResourceSpans: []*tracepb.ResourceSpans{{
		Resource:   &resourcepb.Resource{Attributes: attributes("service.name", fmt.Sprint("service", id))},
		ScopeSpans: []*tracepb.ScopeSpans{{Spans: []*tracepb.Span{s}}},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func gzipBytes(t *testing.T, raw []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	z, err := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	if err == nil {
		_, err = z.Write(raw)
	}
	if err != nil {
		t.Fatal(err)
	}
	_ = z.Close()
	return b.Bytes()
}

func send(r *Receiver, method, kind, encoding string, body []byte) *httptest.ResponseRecorder {
	req, rec := httptest.NewRequest(method, Path, bytes.NewReader(body)), httptest.NewRecorder()
	req.Header.Set("Content-Type", kind)
	req.Header.Set("Content-Encoding", encoding)
	r.ServeHTTP(rec, req)
	return rec
}

const (
	contentTypeProtobuf = "application/x-protobuf"
	contentTypeJSON     = "application/json"
)

func scrape(t *testing.T, r *Receiver) string {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(r)
	rec := httptest.NewRecorder()
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(rec, httptest.NewRequest(http.MethodGet, "/metrics", http.NoBody))
	return rec.Body.String()
}

// A trace is checked after it has received no spans for some time.
func TestReceiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New()
		left := &tracepb.Span_Event{Name: "bluegreen.crossing", Attributes: attributes("bluegreen.channel", "a", "bluegreen.color", "green", "bluegreen.reason", "corrected")}
		if rec := send(r, http.MethodPost, contentTypeProtobuf, "gzip", gzipBytes(t, batch(t, 2, "#7~a:g:1~b:g:1"))); rec.Code != http.StatusOK || rec.Body.Len() != 0 {
			t.Fatalf("got %d %s", rec.Code, rec.Body)
		}
		time.Sleep(Idle / 2)
		send(r, http.MethodPost, contentTypeProtobuf, "", batch(t, 1, "#7~a:b:1~b:b:1", left))
		time.Sleep(Idle / 2)
		if text := scrape(t, r); !strings.Contains(text, "bluegreen_trace_spans_total 2") || strings.Contains(text, "crossings") {
			t.Errorf("want nothing judged yet:\n%s", text)
		}
		time.Sleep(Idle)
		text := scrape(t, r)
		for _, want := range []string{
			`bluegreen_trace_crossings_total{allowed="true",channel="a",reason="corrected"} 1`,
			`bluegreen_trace_crossings_total{allowed="false",channel="b",reason="unexplained"} 1`, `bluegreen_traces_total 1`,
		} {
			if !strings.Contains(text, want) {
				t.Errorf("want %s in\n%s", want, text)
			}
		}
		if problems, err := promlint.New(strings.NewReader(text)).Lint(); err != nil || len(problems) > 0 {
			t.Errorf("promlint: %v %v", problems, err)
		}
	})
	metertest.CheckDocumented(t, New(), "../../../docs/metrics.md", "Crossings in traces")
}

func TestInvalidRequestsAreRejected(t *testing.T) {
	bomb := gzipBytes(t, make([]byte, MaxBody+1))
	// Each field has the number 1 or 2, and the spans are empty.
	field := func(tag byte, content []byte) []byte { return protowire.AppendBytes([]byte{tag}, content) }
	request := func(spans []byte) []byte { return field(0x0a, field(0x12, spans)) }
	for _, tt := range []struct {
		name, method, kind, encoding string
		body                         []byte
		code                         int
	}{
		{"JSON", http.MethodPost, contentTypeJSON + "; charset=utf-8", "", []byte(`{"resourceSpans":[]}`), http.StatusOK},
		{"GET", http.MethodGet, contentTypeProtobuf, "", nil, http.StatusMethodNotAllowed},
		{"text", http.MethodPost, "text/plain", "", nil, http.StatusUnsupportedMediaType},
		{"broken", http.MethodPost, contentTypeProtobuf, "", []byte("x"), http.StatusBadRequest},
		{"broken JSON", http.MethodPost, contentTypeJSON, "", []byte("x"), http.StatusBadRequest},
		{"no gzip", http.MethodPost, contentTypeProtobuf, "gzip", []byte("x"), http.StatusBadRequest},
		{"another compression", http.MethodPost, contentTypeProtobuf, "br", nil, http.StatusBadRequest},
		{"compressed twice", http.MethodPost, contentTypeJSON, "gzip", gzipBytes(t, gzipBytes(t, []byte(`{"resourceSpans":[]}`))), http.StatusBadRequest},
		{"the most spans", http.MethodPost, contentTypeProtobuf, "", request(bytes.Repeat(field(0x12, nil), MaxSpans)), http.StatusOK},
		{"too many spans", http.MethodPost, contentTypeProtobuf, "", request(bytes.Repeat(field(0x12, nil), MaxSpans+1)), http.StatusRequestEntityTooLarge},
		{"a large span", http.MethodPost, contentTypeProtobuf, "", request(field(0x12, make([]byte, 4<<20+1))), http.StatusRequestEntityTooLarge},
		{"large once decompressed", http.MethodPost, contentTypeProtobuf, "gzip", bomb, http.StatusRequestEntityTooLarge},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if rec := send(New(), tt.method, tt.kind, tt.encoding, tt.body); rec.Code != tt.code {
				t.Errorf("got %d %s, want %d", rec.Code, rec.Body, tt.code)
			}
		})
	}
}

func FuzzProtobuf(f *testing.F) {
	f.Add([]byte("\x0a\x08\x0a\x00\x12\x04\x12\x02\x2a\x00"))
	f.Fuzz(func(t *testing.T, body []byte) {
		isValid := proto.Unmarshal(body, &tracepb.TracesData{}) == nil
		if rec := send(New(), http.MethodPost, contentTypeProtobuf, "", body); isValid && rec.Code != http.StatusOK {
			t.Errorf("got %d %s for a valid request", rec.Code, rec.Body)
		}
	})
}
