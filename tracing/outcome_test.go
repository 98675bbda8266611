package tracing_test

import (
	"context"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"

	"go.opentelemetry.io/otel/metric/noop"
	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// newOutcomeCountingTracer returns a tracer that counts outcomes in the channel "shop". All requests go to green, except
// those of the tester ann and the user bob.
func newOutcomeCountingTracer(t *testing.T, service string, color sdk.Color) *tracing.Tracer {
	t.Helper()
	shop := activeChannel("shop", 0, "order")
	shop.Share = sdk.PerColor[int]{Blue: 1, Green: 999_999}
	shop.Requires = []string{"entry-rules"}
	shop.Entry = []sdk.EntryRule{{Name: "testers", Color: sdk.Blue, When: []condition.Condition{{Attribute: "user", In: []string{"ann"}}}}}
	shop.Key = "user"
	shop.Entry = append(shop.Entry, sdk.EntryRule{Name: "friends", Color: sdk.Blue, When: []condition.Condition{{Attribute: "user", In: []string{"bob"}}}})
	tracer := newTracer(t, service, color, shop)
	sdktest.Outcomes(t, tracer.Client(), "shop")
	return tracer
}

// contextWithTraceID returns a context whose trace fixes the seed of the next request.
func contextWithTraceID(ctx context.Context, id byte) context.Context {
	return trace.ContextWithSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{id}, SpanID: trace.SpanID{1}}))
}

func runFailingRequest(tracer *tracing.Tracer, trail *tracing.Trail, kind, name string) {
	trail.Open(tracer.Client().Activity())
	if name != "" {
		trail.SetOperation(kind, name)
	}
	trail.RecordCall("payment")
	trail.RecordOutcome("paid", false)
	trail.Fail()
	trail.Close()
}

func TestOutcomes(t *testing.T) {
	for name, tt := range map[string]struct {
		service, text, kind, operation string
		isRoot                         bool
		want                           string
	}{
		"a call":                                {service: "order", text: "#7~shop:b:17", operation: "Place", want: "call Place blue 1/1"},
		"a call of the other colour":            {service: "order", text: "#7~shop:g:17", operation: "Place", want: "call Place blue 1/1"},
		"a server that may not report failures": {service: "order", text: "#7~shop:b:17"},
		"a caller without the SDK":              {service: "order", operation: "Place", want: "entry Place blue 1/1"},
		"a message":                             {service: "order", text: "#7~shop:b:17", kind: sdk.KindMQ, operation: "mails", want: "message mails blue 1/1"},
		"a job":                                 {service: "order", isRoot: true, kind: sdk.KindJob, operation: "settle", want: "job settle blue 1/1"},
		"a timer of the service":                {service: "order", isRoot: true},
		"a request in a lane":                   {service: "order", text: "@ann#7~shop:b:17"},
		"a whole request at its entry":          {service: "gateway", isRoot: true, operation: "Buy", want: "entry green 1/1"},
		"a service between two others":          {service: "gateway", text: "#7~shop:b:17"},
	} {
		color := sdk.Neutral
		if tt.service == "order" {
			color = sdk.Blue
		}
		tracer := newOutcomeCountingTracer(t, tt.service, color)
		_, trail := tracer.Start(contextWithTraceID(t.Context(), 1), nil)
		if !tt.isRoot {
			_, trail = tracer.Receive(contextWithTraceID(t.Context(), 1), tt.text, tt.text != "")
		}
		runFailingRequest(tracer, trail, tt.kind, tt.operation)
		if got := sdktest.Outcomes(t, tracer.Client(), "shop"); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

// TestTesterRequestsAreNotCounted follows a tester's request to the next process, which sees only its text.
func TestTesterRequestsAreNotCounted(t *testing.T) {
	ann := func(string) (string, bool) { return "ann", true }
	gateway := newOutcomeCountingTracer(t, "gateway", sdk.Neutral)
	_, started := gateway.Start(t.Context(), ann)
	_, received := gateway.Receive(tracing.ContextWithAttributes(t.Context(), ann), "", false)
	for _, trail := range []*tracing.Trail{started, received} {
		order := newOutcomeCountingTracer(t, "order", sdk.Blue)
		_, next := order.Receive(t.Context(), trail.Text(), true)
		runFailingRequest(order, next, "", "Place")
		runFailingRequest(gateway, trail, "", "")
		if got := sdktest.Outcomes(t, order.Client(), "shop") + sdktest.Outcomes(t, gateway.Client(), "shop"); got != "" {
			t.Errorf("%s: got %q, want nothing", trail.Text(), got)
		}
		if got := sdktest.Totals(t, order.Client(), "shop"); len(got.Operations) > 0 || len(got.Tests) != 1 || got.Tests[0].Name != "Place" || got.Tests[0].HasSucceeded {
			t.Errorf("%s: got %+v, want only a failed test of Place", trail.Text(), got)
		}
		if got := order.Client().Activity().Counter("shop").Failures(sdk.Blue); got != 1 {
			t.Errorf("%s: the metric has %d failures, want 1", trail.Text(), got)
		}
	}
}

func TestMiddlewareCountsPanicsButNotHealthChecks(t *testing.T) {
	tracer := newOutcomeCountingTracer(t, "order", sdk.Blue)
	handler := tracer.Middleware()(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/panic":
			panic("bug")
		case "/unavailable":
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	for i, c := range []struct{ path, agent string }{{"/", "curl"}, {"/panic", "curl"}, {"/unavailable", ""}, {"/unavailable", "kube-probe/1.34"}} {
		r := httptest.NewRequestWithContext(contextWithTraceID(t.Context(), byte(i+1)), http.MethodGet, c.path, nil)
		r.Header.Set("User-Agent", c.agent)
		func() {
			defer func() { _ = recover() }()
			handler.ServeHTTP(httptest.NewRecorder(), r)
		}()
	}
	if got, want := sdktest.Outcomes(t, tracer.Client(), "shop"), "entry blue 2/3"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCountingOutcomesDoesNotAllocate(t *testing.T) {
	tracer := newOutcomeCountingTracer(t, "order", sdk.Blue)
	if _, err := tracing.RegisterMetrics(noop.Meter{}, tracer.Client(), tracer.Counters()); err != nil {
		t.Fatal(err)
	}
	receive := func() *tracing.Trail {
		_, trail := tracer.Receive(t.Context(), "#8~shop:b:17", true) // a seed that is timed
		return trail
	}
	without := testing.AllocsPerRun(100, func() { receive() })
	if with := testing.AllocsPerRun(100, func() { runFailingRequest(tracer, receive(), "", "Place") }); with != without {
		t.Errorf("got %g allocations, want the %g of a request that is not counted", with, without)
	}
}

func TestUserOfGrayRuleIsCountedAsOneUser(t *testing.T) {
	gateway := newOutcomeCountingTracer(t, "gateway", sdk.Neutral)
	for id := range byte(3) {
		_, trail := gateway.Start(contextWithTraceID(t.Context(), id+1), func(string) (string, bool) { return "bob", true })
		runFailingRequest(gateway, trail, "", "")
	}
	if got := sdktest.Totals(t, gateway.Client(), "shop").Users; len(got) != 2 || got[0].User != got[1].User || got[0].Count != 3 || sdk.Color(got[0].Color) != sdk.Blue {
		t.Errorf("got %+v, want one user with 3 failures and missed outcomes on blue", got)
	}
}

func TestMiddlewareCountsResultsByRoute(t *testing.T) {
	tracer, mux := newOutcomeCountingTracer(t, "order", sdk.Blue), http.NewServeMux()
	mux.HandleFunc("GET /item/{id}", func(_ http.ResponseWriter, r *http.Request) { tracing.FromContext(r.Context()).RecordCall("stock") })
	mux.HandleFunc("/own/", func(w http.ResponseWriter, r *http.Request) {
		tracing.FromContext(r.Context()).SetRoute("/own/:id")
		w.WriteHeader(http.StatusFound)
	})
	for i, path := range []string{"/item/1", "/item/2", "/own/1", "/unknown"} {
		r := httptest.NewRequestWithContext(contextWithTraceID(t.Context(), byte(i+1)), http.MethodGet, path, nil)
		tracer.Middleware()(mux).ServeHTTP(httptest.NewRecorder(), r)
	}
	got := map[string]int64{}
	for _, o := range sdktest.Totals(t, tracer.Client(), "shop").Operations {
		for _, m := range o.Marks {
			if m.Name != "" {
				got[o.Name+" "+m.Name] = m.All()
			}
		}
	}
	if want := map[string]int64{"GET /item/{id} 200": 2, "GET /item/{id} stock": 2, "/own/:id 302": 1, " 404": 1}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
