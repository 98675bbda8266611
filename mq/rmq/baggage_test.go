package rmq_test

import (
	"testing"

	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/propagation"

	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// A service with only OpenTelemetry finds the decisions in the baggage, and its own messages have
// nothing else.
func TestBaggageCarriesTheDecisions(t *testing.T) {
	tracer := newTracer(t, "web", channel("a", 50, "stock"))
	own, _ := baggage.Parse("tenant=7")
	request, _ := tracer.Receive(baggage.ContextWithBaggage(t.Context(), own), "#7~a:b:16", true)
	sent := message()
	rmq.New(tracer, rmq.WithPropagator(propagation.Baggage{})).Stamp(request, sent)
	if got := sent.GetProperty("baggage"); got != "tenant=7,bluegreen=#7~a:b:16" {
		t.Errorf("got the baggage %q", got)
	}
	forwarded := message()
	forwarded.WithProperty("baggage", sent.GetProperty("baggage"))
	if _, trail := rmq.New(tracer, rmq.WithPropagator(nil)).Receive(t.Context(), forwarded); trail.Text() != tracing.FromContext(request).Text() {
		t.Errorf("got the decisions %q", trail.Text())
	}
}
