package tracing_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"go.opentelemetry.io/otel/propagation"

	"github.com/bluegreen-go/bluegreen/internal/test/tracedteam"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestThirdPartyGetsDecisionsOnlyOnPurpose(t *testing.T) {
	tracer := newTracer(t, "order", sdk.Blue, activeChannel("order", 50, "order"))
	var sent http.Header
	wire := roundTripper(func(r *http.Request) (*http.Response, error) { sent = r.Header; return nil, nil })
	traced := func(base http.RoundTripper) roundTripper {
		return func(r *http.Request) (*http.Response, error) {
			r = r.Clone(r.Context())
			tracedteam.Propagator.Inject(r.Context(), propagation.HeaderCarrier(r.Header))
			return base.RoundTrip(r)
		}
	}
	external := func(base http.RoundTripper) roundTripper {
		return func(r *http.Request) (*http.Response, error) { return tracing.SendToThirdParty(base, r) }
	}
	for name, c := range map[string]struct {
		transport    http.RoundTripper
		habit        tracedteam.Habit
		hasDecisions bool
	}{
		"tracing first":          {traced(external(wire)), tracedteam.InContext, false},
		"SDK first":              {external(traced(wire)), tracedteam.InContext, false},
		"outside the mesh":       {tracer.Transport(traced(wire), tracing.WithoutMesh()), tracedteam.BaggageByHand, false},
		"inside a Transport":     {tracer.Transport(external(traced(wire))), tracedteam.InContext, true},
		"around a Transport":     {external(tracer.Transport(traced(wire))), tracedteam.InContext, true},
		"baggage only in header": {tracer.Transport(traced(wire)), tracedteam.BaggageByHand, true},
	} {
		ctx, own := c.habit.Prepare(t.Context())
		ctx, _ = tracer.Receive(tracing.ContextWithBaggage(ctx, "#7~order:b:17"), "", false) // as behind otelhttp
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "http://bank/", nil)
		r.Header.Set("baggage", own["baggage"])
		_, _ = c.transport.RoundTrip(r)
		if strings.Contains(fmt.Sprint(sent), "~order") != c.hasDecisions || tracedteam.Describe(propagation.HeaderCarrier(sent)) != tracedteam.Want {
			t.Errorf("%s: got %v, want the team's headers; with decisions: %t", name, sent, c.hasDecisions)
		}
	}
}

func TestTraceAndBaggageCostNoAllocations(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("order", 50, "order"))
	client := tracer.Transport(roundTripper(func(*http.Request) (*http.Response, error) { return nil, nil }))
	h := tracer.Middleware()(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = client.RoundTrip(r) }))
	w, plain := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
	want := testing.AllocsPerRun(200, func() { h.ServeHTTP(w, plain) })
	for _, habit := range tracedteam.Habits {
		ctx, own := habit.Prepare(t.Context())
		r := plain.Clone(ctx)
		for name, value := range own {
			r.Header.Set(name, value)
		}
		wantAllocs(t, string(habit), want, func() { h.ServeHTTP(w, r) })
	}
}
