package callgraph

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/crossings"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func attribute(key, value string) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: value}}}
}

func span(service, color string, id, parent byte) *tracepb.ResourceSpans {
	return &tracepb.ResourceSpans{
		Resource: &resourcepb.Resource{Attributes: []*commonpb.KeyValue{attribute("service.name", service)}},
		ScopeSpans: []*tracepb.ScopeSpans{{Spans: []*tracepb.Span{{
			TraceId: []byte{15: 1}, SpanId: []byte{7: id}, ParentSpanId: []byte{7: parent},
			Attributes: []*commonpb.KeyValue{attribute("bluegreen.channel", "checkout"), attribute("bluegreen.color", color)},
		}}}},
	}
}

func TestTrafficCountsCallsAndCrossings(t *testing.T) {
	raw, err := proto.Marshal(&tracepb.TracesData{ResourceSpans: []*tracepb.ResourceSpans{
		span("order", "blue", 3, 2), span("order", "green", 4, 2), span("gateway", "blue", 2, 1), span("gateway", "blue", 1, 0),
	}})
	if err != nil {
		t.Fatal(err)
	}
	var body bytes.Buffer
	zip := gzip.NewWriter(&body)
	_, _ = zip.Write(raw)
	_ = zip.Close()
	var r Recorder
	for kind, want := range map[string]int{"application/x-protobuf": http.StatusOK, "application/json": http.StatusBadRequest, "text/plain": http.StatusUnsupportedMediaType} {
		req, res := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", bytes.NewReader(body.Bytes())), httptest.NewRecorder()
		req.Header = http.Header{"Content-Type": {kind}, "Content-Encoding": {"gzip"}}
		if r.ServeHTTP(res, req); res.Code != want {
			t.Errorf("as %s: got %d, want %d: %s", kind, res.Code, want, res.Body)
		}
	}
	want := state.Traffic{
		Edges:     []state.Edge{{From: "gateway", To: "order", Calls: sdk.Both[int64](1), Crossed: 1}},
		Crossings: []state.Crossing{{Channel: "checkout", Reason: crossings.Unexplained, Count: 1}},
	}
	if got, err := r.Traffic(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	for range maxSpans {
		r.add(crossings.Span{})
	}
	if got, _ := r.Traffic(t.Context()); len(got.Edges) > 0 || len(r.spans) != maxSpans {
		t.Errorf("old spans are kept: %d spans, %+v", len(r.spans), got)
	}
}
