package rmq

import (
	"context"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/internal/stamp"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Messages adds the context of a request to messages and reads it from them. Create one with [New]
// for the process. Its methods may be called concurrently.
type Messages struct {
	stamper    *stamp.Stamper
	attributes func(*primitive.Message) sdk.Attributes // nil: none
}

// Option configures [New].
type Option interface{ apply(config) config }

type config struct {
	stamp      stamp.Config
	attributes func(*primitive.Message) sdk.Attributes
}

type option func(config) config

func (o option) apply(c config) config { return o(c) }

// WithHistory sets the function that returns the newest migration history. It is called for each
// message, possibly concurrently, and must return at once. Without this option, or if the function
// returns nil, the history is empty and all messages belong to base groups.
func WithHistory(history func() *mq.History) Option {
	return option(func(c config) config {
		c.stamp.History = history
		return c
	})
}

// WithPropagator sets the OpenTelemetry propagator that carries the trace. With nil, messages carry
// no trace, and trace properties of the caller remain unchanged. The default is the global
// propagator. If [New] is called before otel.SetTextMapPropagator, the propagator that is set later
// applies.
func WithPropagator(p propagation.TextMapPropagator) Option {
	return option(func(c config) config {
		c.stamp.Propagator, c.stamp.PropagatorFields = p, nil
		if p != nil {
			c.stamp.PropagatorFields = p.Fields()
		}
		return c
	})
}

// WithAttributes sets the function that returns the attributes of a message that begins a request.
// Entry rules and keys of channels refer to these attributes when they decide the request. The
// message does not carry them. By default there are none.
func WithAttributes(attributes func(*primitive.Message) sdk.Attributes) Option {
	return option(func(c config) config {
		c.attributes = attributes
		return c
	})
}

// New returns the [Messages] of the process to which tracer belongs. A service calls [Producer] and
// [NewPushConsumer] instead, unless it needs an [Option] or a [Driver].
func New(tracer *tracing.Tracer, opts ...Option) *Messages {
	c := config{stamp: stamp.Config{Propagator: otel.GetTextMapPropagator()}}
	for _, o := range opts {
		c = o.apply(c)
	}
	return &Messages{stamper: stamp.New(tracer, c.stamp), attributes: c.attributes}
}

// Stats counts messages since the creation of a [Messages].
type Stats struct {
	Roots     int64 // sent outside of a request, so that they began one
	Untraced  int64 // sent without the trace because the properties had no space
	Unstamped int64 // sent without decisions and epoch because the properties had no space
	Corrected int64 // received with decisions that no longer apply
}

// Stats returns the current counts.
func (m *Messages) Stats() Stats { return Stats(m.stamper.Stats()) }

// Stamp adds the decisions, the epoch and the trace to a message before it is sent. It returns the
// context of the message's request: ctx itself, unless the message begins a request. The producers
// of [Messages.Producer] call it. Call it yourself if you send messages in another way.
// A trace or baggage that the application has written into the message stays.
//
// In the first seconds of a process, a message that begins a request waits for the traffic rules,
// as in [tracing.Tracer.Wait].
func (m *Messages) Stamp(ctx context.Context, msg *primitive.Message) context.Context {
	if msg == nil {
		return ctx
	}
	if m.attributes == nil {
		return m.stamper.Stamp(ctx, msg.Topic, propertyCarrier{msg}, nil)
	}
	return m.stamper.Stamp(ctx, msg.Topic, propertyCarrier{msg}, func() sdk.Attributes { return m.attributes(msg) })
}

// Receive continues the request of a received message, or begins one. Call it before you handle the
// message. The returned context contains the trace and the trail. The decisions are those of
// [mq.Serving], so they are corrected by the current rules. The caller opens the trail, and
// closes it if its call was the one that opened it, as for [tracing.Tracer.Receive].
//
// A transaction listener receives no context. It can get one from the message in the same way.
func (m *Messages) Receive(ctx context.Context, msg *primitive.Message) (context.Context, *tracing.Trail) {
	return m.stamper.Receive(ctx, propertyCarrier{msg})
}

func (m *Messages) client() *sdk.Client { return m.stamper.Tracer().Client() }
