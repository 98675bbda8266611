package rmq5_test

import (
	"testing"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	"go.opentelemetry.io/otel/propagation"

	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMessageKeepsItsOwnTraceAndBaggage(t *testing.T) {
	both := propagation.NewCompositeTextMapPropagator(propagation.TraceContext{}, propagation.Baggage{})
	msg := &golang.Message{Topic: "orders"}
	msg.AddProperty("traceparent", "mine")
	msg.AddProperty("baggage", "tenant=7")
	rmq5.New(tracing.New(newBlueClient(t)), rmq5.WithPropagator(both)).Stamp(t.Context(), msg)
	if got := msg.GetProperties(); got["traceparent"] != "mine" || tracing.RenewBaggage([]string{got["baggage"]}, "") != "tenant=7" {
		t.Errorf("got %q, want the own trace and baggage", got)
	}
}
