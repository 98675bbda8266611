package rmq_test

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/propagation"

	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMessageKeepsItsOwnTraceAndBaggage(t *testing.T) {
	busy, quiet := newTracer(t, "web", channel("a", 50, "stock")), newTracer(t, "web")
	other, _ := baggage.Parse("tenant=other")
	request, _ := busy.Receive(baggage.ContextWithBaggage(tracedContext(t.Context(), 7), other), "#7~a:b:16", true)
	all := rmq.WithPropagator(propagation.NewCompositeTextMapPropagator(standardPropagator, fixedPropagator{"b3": "other"}))
	for name, c := range map[string]struct {
		tracer   *tracing.Tracer
		ctx      context.Context
		padding  int
		isReused bool
		want     string
	}{
		"between releases":   {quiet, t.Context(), 0, false, "tenant=7;p"},
		"in another request": {busy, request, 0, false, "tenant=7;p,bluegreen=#7~a:b:16"},
		"without room":       {busy, request, 31000, false, "tenant=7;p"},
		"after a first send": {quiet, t.Context(), 0, true, "tenant=7;p"},
	} {
		msg := message()
		if c.isReused {
			rmq.New(busy, all).Stamp(request, msg)
		}
		msg.WithProperty("traceparent", "mine")
		msg.WithProperty("baggage", "bluegreen=#1~a:g:1,tenant=7;p")
		msg.WithProperty("padding", strings.Repeat("x", c.padding))
		for range 2 {
			rmq.New(c.tracer, all).Stamp(c.ctx, msg)
			if got := msg.GetProperties(); got["traceparent"] != "mine" || got["b3"] != "" || got["baggage"] != c.want {
				t.Errorf("%s: got %.60q, want only the own trace and the baggage %q", name, got, c.want)
			}
		}
	}
}

// A property belongs to the application after it has written it, even with the value of an earlier send.
func TestApplicationTakesOverProperty(t *testing.T) {
	m := rmq.New(newTracer(t, "web"), rmq.WithPropagator(standardPropagator))
	for _, others := range []int{0, 7, 100} { // small and large maps have different code
		for _, isWritten := range []bool{false, true} {
			msg, want := message(), ""
			m.Stamp(tracedContext(t.Context(), 7), msg)
			for i := range others {
				msg.WithProperty(strconv.Itoa(i), "x")
			}
			if isWritten {
				want = msg.GetProperty("traceparent")
				msg.WithProperty("traceparent", want)
			}
			m.Stamp(t.Context(), msg)
			if got := msg.GetProperty("traceparent"); got != want {
				t.Errorf("with %d other properties: got the trace %q, want %q", others, got, want)
			}
		}
	}
}

func TestTraceOfNewMessageStaysWithinAllocationBudget(t *testing.T) {
	m, ctx := rmq.New(newTracer(t, "web"), rmq.WithPropagator(standardPropagator)), tracedContext(t.Context(), 7)
	if got := testing.AllocsPerRun(1000, func() { m.Stamp(ctx, message()) }); got > 7 {
		t.Errorf("got %g allocations, want at most 7 with those of the message", got)
	}
}

func BenchmarkStampOfNewTracedMessage(b *testing.B) {
	m, ctx := rmq.New(newTracer(b, "web"), rmq.WithPropagator(standardPropagator)), tracedContext(b.Context(), 7)
	b.ReportAllocs()
	for b.Loop() {
		m.Stamp(ctx, message())
	}
}
