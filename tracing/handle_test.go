package tracing_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestHandleCountsANestedRequestOnce(t *testing.T) {
	tracer := newOutcomeCountingTracer(t, "order", sdk.Blue)
	_, trail := tracer.ReceiveDirect(t.Context(), "#7~shop:b:17")
	tracer.Handle(trail, tracing.Operation{Name: "Place"}, func() tracing.Result {
		tracer.Handle(trail, tracing.Operation{Name: "Inner"}, func() tracing.Result { return tracing.Result{} })
		if trail.Ended() {
			t.Error("the inner handler has ended the request")
		}
		return tracing.Result{Failed: true}
	})
	if got, want := sdktest.Outcomes(t, tracer.Client(), "shop"), "call Place blue 1/1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestProbesAreNoWork(t *testing.T) {
	for name, tt := range map[string]struct {
		method, path, agent string
		want                int64
	}{
		"the kubelet":       {"GET", "/", "kube-probe/1.34", 0},
		"a scrape":          {"GET", "/stats", "Prometheus/3.0", 0},
		"a probe with curl": {"GET", "/healthz", "curl/8", 0},
		"a remote write":    {"POST", "/write", "Prometheus/3.0", 1},
		"a user":            {"GET", "/", "curl/8", 1},
	} {
		tracer := newTracer(t, "order", sdk.Blue, activeChannel("shop", 0, "order"))
		var got sdk.ChannelReport
		r := httptest.NewRequest(tt.method, tt.path, nil)
		r.Header.Set("User-Agent", tt.agent)
		tracer.Middleware()(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			trail := tracing.FromContext(r.Context())
			if trail == nil || trail.Open(tracer.Client().Activity()) {
				t.Errorf("%s: a call of the handler would be a request of its own", name)
			}
			got = tracer.Client().State().Channels[0]
		})).ServeHTTP(httptest.NewRecorder(), r)
		if got.InFlight.Blue != tt.want || got.Starts.Blue != tt.want || (got.Undecided > 1) != (tt.want > 0) {
			t.Errorf("%s: got %d in flight, %d starts, undecided at revision %d; want %d requests", name, got.InFlight.Blue, got.Starts.Blue, got.Undecided, tt.want)
		}
	}
}
