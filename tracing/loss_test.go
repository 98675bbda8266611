package tracing_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/propagation"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// otelHandler and otelTransport represent the usual OpenTelemetry instrumentation of HTTP. They
// use only a propagator and a span, and nothing of this package.
func otelHandler(tp trace.TracerProvider, p propagation.TextMapPropagator, next http.Handler) http.Handler {
	tr := tp.Tracer("test")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, span := tr.Start(p.Extract(r.Context(), propagation.HeaderCarrier(r.Header)), r.URL.Path)
		defer span.End()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

func otelTransport(p propagation.TextMapPropagator, base http.RoundTripper) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		r = r.Clone(r.Context())
		p.Inject(r.Context(), propagation.HeaderCarrier(r.Header))
		return base.RoundTrip(r)
	})
}

// inProcessTransport is a transport that passes requests directly to a handler, like a server.
func inProcessTransport(h http.Handler) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		in := httptest.NewRequest(r.Method, r.URL.String(), nil)
		in.Header = r.Header.Clone()
		w := httptest.NewRecorder()
		h.ServeHTTP(w, in)
		return w.Result(), nil
	})
}

var (
	noPropagator                  = propagation.NewCompositeTextMapPropagator()
	otelOnlyPropagator            = propagation.NewCompositeTextMapPropagator(propagation.TraceContext{}, propagation.Baggage{})
	replaceBaggageWithOneMember   = func(ctx context.Context) context.Context { return withBaggageMembers(ctx, 1) }
	replaceBaggageWithManyMembers = func(ctx context.Context) context.Context { return withBaggageMembers(ctx, 80) }
	keepBaggage                   = func(ctx context.Context) context.Context { return ctx }
)

// withBaggageMembers replaces the baggage with n members of the application. Like an application, it can
// exceed the limit, because SetMember does not check it.
func withBaggageMembers(ctx context.Context, n int) context.Context {
	var b baggage.Baggage
	for i := range n {
		m, err := baggage.NewMemberRaw(fmt.Sprintf("app%d", i), "1")
		if err != nil {
			continue
		}
		if with, err := b.SetMember(m); err == nil {
			b = with
		}
	}
	return baggage.ContextWithBaggage(ctx, b)
}

// TestDecisionsSurviveBaggageChanges sends a request from an edge to a service. It combines each kind of
// connection with each way in which an application can change the baggage.
func TestDecisionsSurviveBaggageChanges(t *testing.T) {
	type hop struct {
		name       string
		propagator propagation.TextMapPropagator
		below      bool // the instrumentation is inside our transport
	}
	hops := []hop{
		{"no propagator", noPropagator, false}, {"no propagator below", noPropagator, true},
		{"propagator", otelOnlyPropagator, false}, {"propagator below", otelOnlyPropagator, true},
	}
	apps := []struct {
		name    string
		baggage func(context.Context) context.Context
	}{{"leaves the baggage", keepBaggage}, {"replaces it", replaceBaggageWithOneMember}, {"sends 80 members", replaceBaggageWithManyMembers}}
	edge := newTracer(t, "gateway", sdk.Neutral, activeChannel("order", 50, "order"))
	service := newTracer(t, "user", sdk.Neutral, activeChannel("order", 50, "order"))
	tp := sdktrace.NewTracerProvider()
	t.Cleanup(func() { _ = tp.Shutdown(context.Background()) })
	for _, hop := range hops {
		for _, app := range apps {
			t.Run(hop.name+", "+app.name, func(t *testing.T) {
				var sent, got *tracing.Trail
				target := otelHandler(tp, hop.propagator, service.Middleware(tracing.WithTrust())(
					http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = tracing.FromContext(r.Context()) })))
				client := otelTransport(hop.propagator, edge.Transport(inProcessTransport(target)))
				if hop.below {
					client = edge.Transport(otelTransport(hop.propagator, inProcessTransport(target)))
				}
				handler := otelHandler(tp, hop.propagator, edge.Middleware()(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
					sent = tracing.FromContext(r.Context())
					out, err := http.NewRequestWithContext(app.baggage(r.Context()), http.MethodGet, "http://user/", nil)
					if err != nil {
						t.Fatal(err)
					}
					resp, err := client.RoundTrip(out)
					if err != nil {
						t.Fatal(err)
					}
					_ = resp.Body.Close()
				})))
				handler.ServeHTTP(httptest.NewRecorder(), request())
				if got.Text() == "" || got.Text() != sent.Text() || got.Root() {
					t.Errorf("received %q (root %v), want %q", got.Text(), got.Root(), sent.Text())
				}
			})
		}
	}
	for _, tracer := range []*tracing.Tracer{edge, service} {
		if s := tracer.Counters().Snapshot(); len(s.CarrierErrors) > 0 || s.Conflicts > 0 {
			t.Errorf("errors %v and %d conflicts, want none", s.CarrierErrors, s.Conflicts)
		}
	}
}

// A service that only supports OpenTelemetry forwards the baggage.
func TestBaggageCrossesServiceWithoutSDK(t *testing.T) {
	service := newTracer(t, "user", sdk.Neutral, activeChannel("order", 50, "order"))
	tp := sdktrace.NewTracerProvider()
	t.Cleanup(func() { _ = tp.Shutdown(context.Background()) })
	for _, last := range []propagation.TextMapPropagator{otelOnlyPropagator, noPropagator} {
		var got *tracing.Trail
		target := otelHandler(tp, last, service.Middleware(tracing.WithTrust())(
			http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = tracing.FromContext(r.Context()) })))
		middle := otelHandler(tp, otelOnlyPropagator, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			out, err := http.NewRequestWithContext(r.Context(), http.MethodGet, "http://user/", nil)
			if err != nil {
				t.Fatal(err)
			}
			resp, err := otelTransport(otelOnlyPropagator, inProcessTransport(target)).RoundTrip(out)
			if err != nil {
				t.Fatal(err)
			}
			_ = resp.Body.Close()
		}))
		ctx, sent := service.Receive(t.Context(), "#4711~order:g:3", true)
		first, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://middle/", nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := service.Transport(inProcessTransport(middle)).RoundTrip(first)
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if got.Text() != sent.Text() {
			t.Errorf("received %q, want %q", got.Text(), sent.Text())
		}
	}
}

func TestFullBaggageIsNotModified(t *testing.T) {
	const text = "#1~order:b:17"
	full := withBaggageMembers(t.Context(), 64)
	if got := tracing.FromBaggage(tracing.ContextWithBaggage(full, text)); got != "" {
		t.Errorf("a 65th member %q was added", got)
	}
	one := withBaggageMembers(t.Context(), 63)
	with := tracing.ContextWithBaggage(one, text)
	if got := tracing.FromBaggage(with); got != text || baggage.FromContext(with).Len() != 64 {
		t.Errorf("member = %q of %d, want %q of 64", got, baggage.FromContext(with).Len(), text)
	}
	m, err := baggage.NewMemberRaw("big", strings.Repeat("x", 8180))
	if err != nil {
		t.Fatal(err)
	}
	b, err := baggage.New(m)
	if err != nil {
		t.Fatal(err)
	}
	big := baggage.ContextWithBaggage(t.Context(), b)
	if got := tracing.FromBaggage(tracing.ContextWithBaggage(big, text)); got != "" {
		t.Errorf("%q was added beyond 8192 bytes", got)
	}
}
