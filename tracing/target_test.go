package tracing_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Blue has no share and no work since revision 17. The test shows how it counts each kind of request.
func TestRequestsOfCallersWithoutTheSDK(t *testing.T) {
	for _, tt := range []struct {
		name, text, target   string
		isUndecided, isStray bool
	}{
		{"decided before the drain", "#7~order:b:16", "order", false, false},
		{"sent here because green has no instance", "#7~order:g:17", "order", false, false},
		{"caused by a stray request", "#7~order:b:17", "order", false, true},
		{"without decisions", "", "", true, true},
		{"passed on without its target", "#7~order:g:17", "", true, true},
		{"passed on with its target", "#7~order:g:17", "legacy", true, true},
		{"passed on, decided before the drain", "#7~order:b:16", "legacy", true, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			closing := activeChannel("order", 0, "order")
			closing.Stage.Blue = sdk.Registered
			tracer := newTracer(t, "order", sdk.Blue, closing)
			r := httptest.NewRequest(http.MethodGet, "http://order/", nil)
			r.Header.Set(tracing.Key, tt.text)
			r.Header.Set(tracing.TargetKey, tt.target)
			var got sdk.ChannelReport
			tracer.Middleware(tracing.WithTrust())(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				got = tracer.Client().State().Channels[0]
			})).ServeHTTP(httptest.NewRecorder(), r)
			if got.InFlight.Blue != 1 || got.Starts.Blue != 1 || got.StrayStarts != got.StrayInFlight ||
				(got.StrayInFlight.Blue == 1) != tt.isStray || (got.Undecided == 17) != tt.isUndecided {
				t.Errorf("got %+v, want one blue request with stray %t and undecided %t", got, tt.isStray, tt.isUndecided)
			}
			if after := tracer.Client().State().Channels[0]; after.InFlight.Blue != 0 || after.StrayInFlight.Blue != 0 {
				t.Errorf("got %+v after the request, want nothing in flight", after)
			}
		})
	}
}

func TestTransportSetsTargetHeader(t *testing.T) {
	gateway := newTracer(t, "gateway", sdk.Neutral, activeChannel("order", 100, "order"))
	order := newTracer(t, "order", sdk.Blue, activeChannel("order", 100, "order"))
	server := httptest.NewTestServer(t, order.Middleware(tracing.WithTrust())(http.NotFoundHandler()))
	ctx, _ := gateway.Start(t.Context(), nil)
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://example.com/", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	res, err := gateway.Transport(server.Client().Transport).RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if got := order.Client().State().Channels[0]; got.Starts.Blue != 1 || got.Undecided != 1 {
		t.Errorf("got %+v, want one request of a caller with the SDK", got)
	}
}
