package rmq_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// A message that is sent again gets the current properties and keeps none of the previous ones.
func TestMessageSentAgain(t *testing.T) {
	busy := newTracer(t, "web", channel("a", 0, "stock"))
	quiet := newTracer(t, "web", idleChannel("a", "stock"))
	now := history(t, historyWithOneEpoch)
	newest := rmq.WithHistory(func() *mq.History { return now })
	inBusy, inQuiet := rmq.New(busy, newest, rmq.WithPropagator(standardPropagator)), rmq.New(quiet, newest, rmq.WithPropagator(standardPropagator))
	request, _ := busy.Receive(tracedContext(t.Context(), 7), "#7~a:b:16", true)
	request = tracing.ContextWithBaggage(request, "#7~a:b:16")

	msg := message()
	own := sortedProperties(msg.GetProperties())
	for range 3 {
		inBusy.Stamp(request, msg)
	}
	want := []string{
		"baggage=bluegreen=#7~a:b:16", "bg_e=1.aaaaaaaa", "bluegreen=#7~a:b:16", "order=4711",
		"traceparent=00-01020307000000000000000000000000-0700000000000000-01",
	}
	if got := sortedProperties(msg.GetProperties()); !slices.Equal(got, want) {
		t.Errorf("in a request: %q, want %q", got, want)
	}
	now = history(t, historyWithTwoEpochs)
	inBusy.Stamp(request, msg)
	if got := msg.GetProperty(mq.KeyEpoch); got != "2.bbbbbbbb" {
		t.Errorf("epoch %q, want the newest", got)
	}
	now = nil
	inBusy.Stamp(request, msg)
	if got := msg.GetProperty(mq.KeyEpoch); got != "" {
		t.Errorf("epoch %q without a history", got)
	}
	now = history(t, historyWithTwoEpochs)
	inQuiet.Stamp(t.Context(), msg)
	if got := sortedProperties(msg.GetProperties()); !slices.Equal(got, own) {
		t.Errorf("outside of a request, no channel active: %q, want %q", got, own)
	}
}

// Without a propagator, the message keeps its own trace properties.
func TestWithoutPropagator(t *testing.T) {
	messages := rmq.New(newTracer(t, "web", channel("a", 0, "stock")), rmq.WithPropagator(nil))
	msg := message()
	msg.WithProperty("traceparent", "mine")
	messages.Stamp(tracedContext(t.Context(), 7), msg)
	if got := msg.GetProperty("traceparent"); got != "mine" {
		t.Errorf("traceparent %q", got)
	}
	ctx, _ := messages.Receive(t.Context(), msg)
	if trace.SpanContextFromContext(ctx).IsValid() {
		t.Error("received a trace")
	}
}

// fixedPropagator is a propagator that sets the given properties.
type fixedPropagator map[string]string

func (o fixedPropagator) Inject(_ context.Context, c propagation.TextMapCarrier) {
	for k, v := range o {
		c.Set(k, v)
	}
}
func (o fixedPropagator) Extract(ctx context.Context, _ propagation.TextMapCarrier) context.Context {
	return ctx
}
func (o fixedPropagator) Fields() (keys []string) {
	for k := range o {
		keys = append(keys, k)
	}
	return keys
}

// Properties that the client cannot encode or that have no space are omitted. The message's own
// properties arrive unchanged.
func TestInvalidOrOversizedPropertiesAreOmitted(t *testing.T) {
	messages := func(p propagation.TextMapPropagator) *rmq.Messages {
		return rmq.New(newTracer(t, "web", channel("a", 0, "stock")), withHistory(history(t, historyWithOneEpoch)), rmq.WithPropagator(p))
	}
	const limit = 1<<15 - 1 - 2048
	for _, c := range []struct {
		name    string
		set     fixedPropagator
		own     int // length of the message's own property in bytes
		trace   bool
		stamped bool
	}{
		{"all is well", fixedPropagator{"x": "1"}, 10, true, true},
		{"a byte that separates properties", fixedPropagator{"x": "1\x022"}, 10, false, true},
		{"a byte that separates names", fixedPropagator{"x": "1\x012"}, 10, false, true},
		{"nothing", fixedPropagator{"x": ""}, 10, false, true},
		{"room for both", fixedPropagator{"x": strings.Repeat("x", 1000)}, limit - 1200, true, true},
		{"room for the decisions", fixedPropagator{"x": strings.Repeat("x", 1000)}, limit - 200, false, true},
		{"no room", fixedPropagator{"x": strings.Repeat("x", 1000)}, limit - 20, false, false},
		{"none before", fixedPropagator{"x": "1"}, limit + 1000, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			m, msg := messages(c.set), primitive.NewMessage("orders", nil)
			msg.WithProperty("own", strings.Repeat("o", c.own))
			m.Stamp(t.Context(), msg)
			got := receivedProperties(msg)
			if (got["x"] != "") != c.trace || (got[tracing.Key] != "") != c.stamped || (got[mq.KeyEpoch] != "") != c.stamped {
				t.Errorf("arrived with trace %t, decisions %q, epoch %q", got["x"] != "", got[tracing.Key], got[mq.KeyEpoch])
			}
			if len(got["own"]) != c.own {
				t.Errorf("the message's own property has %d bytes, want %d", len(got["own"]), c.own)
			}
			if s := m.Stats(); (s.Unstamped > 0) == c.stamped {
				t.Errorf("stats %+v", s)
			}
		})
	}
}

// receivedProperties returns the properties as a consumer receives them.
func receivedProperties(msg *primitive.Message) map[string]string {
	var received primitive.Message
	received.UnmarshalProperties([]byte(msg.MarshallProperties()))
	return received.GetProperties()
}

// For every propagator, the message's own properties arrive, and there are no properties that were
// not set.
func TestOwnPropertiesArriveUnchanged(t *testing.T) {
	tracer, h := newTracer(t, "web", channel("a", 50, "stock")), history(t, historyWithOneEpoch)
	property.Check(t, func(t *rapid.T) {
		set := fixedPropagator(rapid.MapOfN(rapid.StringMatching(`[a-z\x01\x02-]{1,8}`), rapid.StringMatching(`[a-z\x01\x02 =%-]{0,20}`), 0, 5).Draw(t, "set"))
		delete(set, tracing.Key)
		msg := message()
		messages := rmq.New(tracer, rmq.WithHistory(func() *mq.History { return h }), rmq.WithPropagator(set))
		messages.Stamp(context.Background(), msg)
		got := receivedProperties(msg)
		if got["order"] != "4711" || got[mq.KeyEpoch] != "1.aaaaaaaa" || got[tracing.Key] == "" {
			t.Fatalf("%q arrived as %q", set, got)
		}
		for k, v := range got {
			if k != "order" && k != mq.KeyEpoch && k != tracing.Key && set[k] != v {
				t.Fatalf("%q arrived as %q=%q", set, k, v)
			}
		}
	})
}

// The consumer continues the producer's trace and decisions.
func TestReceive(t *testing.T) {
	sender := rmq.New(newTracer(t, "web", channel("a", 50, "stock"), channel("b", 50, "pay")), rmq.WithPropagator(standardPropagator))
	drained := []*sdk.Channel{channel("a", 0, "stock"), channel("b", 50, "pay"), idleChannel("c", "old")}
	for i := range drained {
		drained[i].Revision = 20
	}
	for _, c := range []struct {
		name string
		self sdk.Identity
		text string
		want string
		fix  int64
	}{
		{"as sent", sdk.Identity{Service: "mail"}, "#7~a:g:17~b:b:17", "#7~a:g:17~b:b:17", 0},
		{"drained", sdk.Identity{Service: "mail"}, "#7~a:b:17~b:b:17", "#7~a:g:20~b:b:17", 1},
		{"idle", sdk.Identity{Service: "mail"}, "#7~a:g:17~b:b:17~c:b:17", "#7~a:g:17~b:b:17", 1},
		{"own colour", sdk.Identity{Service: "pay", Color: sdk.Green}, "#7~a:g:17~b:b:17", "#7~a:g:17~b:g:17", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			tracer := newTracerWithIdentity(t, c.self, drained...)
			receiver := rmq.New(tracer, rmq.WithPropagator(standardPropagator))
			msg := message()
			request, _ := tracing.New(newTracer(t, "web").Client()).Receive(tracedContext(t.Context(), 7), c.text, true)
			sender.Stamp(tracing.ContextWithBaggage(request, c.text), msg)
			msg.WithProperty(tracing.Key, c.text)
			var received primitive.Message
			received.UnmarshalProperties([]byte(msg.MarshallProperties()))

			ctx, trail := receiver.Receive(t.Context(), &received)
			if span := trace.SpanContextFromContext(ctx); span.TraceID() != (trace.TraceID{1, 2, 3, 7}) || span.SpanID() != (trace.SpanID{7}) || !span.IsRemote() {
				t.Errorf("trace %v, span %v, remote %t", span.TraceID(), span.SpanID(), span.IsRemote())
			}
			if got := trail.Text(); got != c.want {
				t.Errorf("decisions %q, want %q", got, c.want)
			}
			if member := tracing.FromBaggage(ctx); member != c.want {
				t.Errorf("baggage %q, want %q", member, c.want)
			}
			if tracing.FromContext(ctx) != trail {
				t.Error("the context has another trail")
			}
			if got := receiver.Stats().Corrected; got != c.fix {
				t.Errorf("%d corrected, want %d", got, c.fix)
			}
			if got := tracer.Counters().Snapshot(); got.Conflicts != 0 {
				t.Errorf("%d conflicts between property and baggage", got.Conflicts)
			}
		})
	}
}

// Decisions that cannot be parsed are ignored, and the handler is decided again.
func TestReceiveUnreadableMessage(t *testing.T) {
	tracer := newTracer(t, "mail", channel("a", 0, "stock"))
	for _, text := range []string{"", "#7~a", "!later", strings.Repeat("x", 2000)} {
		msg := message()
		msg.WithProperty(tracing.Key, text)
		_, trail := rmq.New(tracer).Receive(t.Context(), msg)
		if d, _ := sdk.Find(trail.Decisions(), "a"); d.Color != sdk.Green || !trail.Root() {
			t.Errorf("%.10q: decided %+v", text, trail.Decisions())
		}
	}
}

// The owner of a message depends only on the producer's stamp, not on the decisions in the handler.
func TestReceiveDoesNotChangeTheStamp(t *testing.T) {
	h := history(t, historyWithOneEpoch)
	msg := message()
	ctx, _ := newTracer(t, "web", channel("a", 50, "stock")).Receive(t.Context(), "#7~a:b:17", true)
	rmq.New(newTracer(t, "web", channel("a", 50, "stock")), withHistory(h)).Stamp(ctx, msg)
	_, trail := rmq.New(newTracerWithIdentity(t, sdk.Identity{Service: "stock", Color: sdk.Green}, channel("a", 0, "stock"))).Receive(t.Context(), msg)
	if d, _ := sdk.Find(trail.Decisions(), "a"); d.Color != sdk.Green {
		t.Errorf("the handler is decided %v, want green", d.Color)
	}
	stamp, ok := mq.ReadStamp(msg.GetProperty(mq.KeyEpoch), msg.GetProperty(tracing.Key))
	if got := mq.Owner(h, mq.Subscription{Group: "stock", Topic: "orders"}, stamp); !ok || got.Color != sdk.Blue {
		t.Errorf("owned by %+v, want blue", got)
	}
}

// A send allocates a limited number of times, in addition to the client's allocations.
func TestSendStaysWithinAllocationBudget(t *testing.T) {
	busy, quiet := newTracer(t, "web", channel("a", 50, "stock")), newTracer(t, "web", idleChannel("a", "stock"))
	request, _ := busy.Start(t.Context(), nil)
	epochs := withHistory(history(t, historyWithOneEpoch))
	for _, c := range []struct {
		name     string
		messages *rmq.Messages
		ctx      context.Context
		want     float64
	}{
		{"no channel active", rmq.New(quiet, epochs, rmq.WithPropagator(standardPropagator)), t.Context(), 0},
		{"in a request", rmq.New(busy, epochs, rmq.WithPropagator(nil)), request, 2},
		{"in a request, traced", rmq.New(busy, epochs, rmq.WithPropagator(propagation.TraceContext{})), tracedContext(request, 7), 6},
		{"outside of a request", rmq.New(busy, epochs, rmq.WithPropagator(nil)), t.Context(), 4},
	} {
		msg := message()
		if got := testing.AllocsPerRun(1000, func() { c.messages.Stamp(c.ctx, msg) }); got > c.want {
			t.Errorf("%s: %g allocations, want at most %g", c.name, got, c.want)
		} else {
			t.Logf("%s: %g allocations", c.name, got)
		}
	}
}

func BenchmarkStamp(b *testing.B) {
	tracer := newTracer(b, "web", channel("a", 50, "stock"))
	ctx, _ := tracer.Start(b.Context(), nil)
	for name, m := range map[string]*rmq.Messages{
		"decided": rmq.New(tracer, withHistory(history(b, historyWithOneEpoch)), rmq.WithPropagator(nil)),
		"traced":  rmq.New(tracer, withHistory(history(b, historyWithOneEpoch)), rmq.WithPropagator(standardPropagator)),
	} {
		b.Run(name, func(b *testing.B) {
			msg, ctx := message(), tracedContext(ctx, 7)
			b.ReportAllocs()
			for b.Loop() {
				m.Stamp(ctx, msg)
			}
		})
	}
}
