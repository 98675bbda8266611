// Package stamp adds the context of a request to messages and reads it from them. It is independent
// of the client that sends and receives the messages.
package stamp

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"go.opentelemetry.io/otel/propagation"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Message gives access to the properties of a client's message. Set removes the property if the
// value is empty or not allowed.
type Message interface {
	propagation.TextMapCarrier
	// Properties returns all properties. The caller does not change the map.
	Properties() map[string]string
	// SizeOverLimit returns the number of bytes, or of properties, above the limit of the brokers, or 0. count is the
	// number of properties, and bytes the length of their names and values.
	SizeOverLimit(count, bytes int) int
}

// Config configures a [Stamper].
type Config struct {
	// History returns the newest migration history. If the function or its result is nil, the empty
	// history applies.
	History func() *mq.History
	// Propagator carries the trace. With nil, messages carry no trace.
	Propagator propagation.TextMapPropagator
	// PropagatorFields contains the fields of Propagator. With nil, the propagator is asked each time,
	// because the fields of the global propagator can change.
	PropagatorFields []string
}

// Stats counts messages.
type Stats struct {
	Roots     int64 // sent outside of a request, so that they began one
	Untraced  int64 // sent without the trace because the properties had no space
	Unstamped int64 // sent without decisions and epoch because the properties had no space
	Corrected int64 // received with decisions that no longer apply
}

// Stamper stamps the messages of a process. Its methods may be called concurrently.
type Stamper struct {
	tracer *tracing.Tracer
	census *census.Recorder
	config Config
	epoch  atomic.Pointer[cachedEpoch] // of the newest history

	requestsStarted, sentWithoutTrace, sentWithoutDecisions, correctedMessages atomic.Int64
	logOnce                                                                    sync.Once // for the first message without space
}

// emptyHistory is the history before the first migration.
var emptyHistory = &mq.History{}

// cachedEpoch is a history with its value of [mq.KeyEpoch], which is the same for all messages.
type cachedEpoch struct {
	history  *mq.History
	property string
}

// New returns the stamper of the process to which tracer belongs.
func New(tracer *tracing.Tracer, c Config) *Stamper {
	return &Stamper{tracer: tracer, census: census.Of(tracer.Client().Process()), config: c}
}

// Tracer returns the tracer that was passed to New.
func (s *Stamper) Tracer() *tracing.Tracer { return s.tracer }

// Stats returns the current counts.
func (s *Stamper) Stats() Stats {
	return Stats{
		Roots: s.requestsStarted.Load(), Untraced: s.sentWithoutTrace.Load(),
		Unstamped: s.sentWithoutDecisions.Load(), Corrected: s.correctedMessages.Load(),
	}
}

// Stamp adds the decisions, the epoch and the trace to a message before it is sent to a topic. It
// returns the context of the message's request: ctx itself, unless the message begins a request. In
// that case attributes, which may be nil, returns the attributes by which the request is decided.
//
// A trace or baggage that the application has written stays.
func (s *Stamper) Stamp(ctx context.Context, topic string, msg Message, attributes func() sdk.Attributes) context.Context {
	ctx, trail := s.ensureRequest(ctx, attributes)
	trail.RecordSend(topic)
	s.census.Add(census.SentTopics, topic)
	e, fields := newEditor(msg), s.propagatorFields()
	defer e.release()
	e.removeEarlierTrace(fields)
	s.setDecisions(ctx, topic, e, trail.Text())
	if s.config.Propagator != nil {
		s.addTrace(ctx, e, fields)
	}
	return ctx
}

// ensureRequest returns the request to which a message belongs. This is the request of ctx, with added
// decisions for channels that have become active since it began, or else a new request. The trail
// is nil while no channel is active.
func (s *Stamper) ensureRequest(ctx context.Context, attributes func() sdk.Attributes) (context.Context, *tracing.Trail) {
	if tracing.FromContext(ctx) != nil {
		ctx, trail := s.tracer.StartCall(ctx, "RocketMQ", nil) // a request that has ended may leave a drained colour
		s.addMissingDecisions(trail)
		return ctx, trail
	}
	s.tracer.Wait(ctx)
	var by sdk.Attributes
	if attributes != nil {
		by = attributes()
	}
	ctx, trail := s.tracer.StartCall(ctx, "RocketMQ", by)
	if trail != nil {
		s.requestsStarted.Add(1)
	}
	return ctx, trail
}

// addMissingDecisions adds the missing decisions for active channels to the trail. A message without a
// decision would belong to a base group.
func (s *Stamper) addMissingDecisions(trail *tracing.Trail) {
	rules := s.tracer.Client().Rules()
	if !rules.AnyActive() {
		return
	}
	var buf [4]sdk.Decision
	request := sdk.Request{Carried: trail.Decisions(), Seed: trail.Seed(), Lane: trail.Lane()}
	for _, d := range rules.DecideRoot(s.localCaller(), request, buf[:0]) {
		if d.Reason != sdk.OwnColor {
			d.Reason = sdk.Late
		}
		trail.Pin(d)
	}
}

func (s *Stamper) localCaller() sdk.Caller {
	return s.tracer.Client().Identity().Caller()
}

// History returns the newest migration history.
func (s *Stamper) History() *mq.History {
	if s.config.History != nil {
		if h := s.config.History(); h != nil {
			return h
		}
	}
	return emptyHistory
}

// epochProperty returns the value for [mq.KeyEpoch].
func (s *Stamper) epochProperty() string {
	history := s.History()
	if e := s.epoch.Load(); e != nil && e.history == history {
		return e.property
	}
	e := &cachedEpoch{history, history.Stamp("").Property()}
	s.epoch.Store(e)
	return e.property
}

// Receive continues the request of a received message, or begins one. Call it before the message is
// handled. The returned context contains the trace and the trail. The decisions are those of
// [mq.Serving], so they are corrected by the current rules. The caller opens the trail, and
// closes it if its call was the one that opened it, as for [tracing.Tracer.Receive].
func (s *Stamper) Receive(ctx context.Context, msg propagation.TextMapCarrier) (context.Context, *tracing.Trail) {
	if s.config.Propagator != nil {
		ctx = s.config.Propagator.Extract(ctx, msg)
	}
	rules, self := s.tracer.Client().Rules(), s.localCaller()
	text, member := msg.Get(tracing.Key), tracing.FromBaggage(ctx)
	if text == "" && member == "" { // from a producer with only OpenTelemetry
		text = tracing.FromBaggageHeaders([]string{msg.Get(baggageKey)})
	}
	serving, servingMember := mq.ServingText(rules, self, text), mq.ServingText(rules, self, member)
	if serving != text || servingMember != member {
		s.correctedMessages.Add(1)
	}
	if servingMember != member {
		ctx = tracing.ContextWithBaggage(ctx, servingMember)
	}
	return s.tracer.ReceiveDirect(ctx, serving)
}

// AppendDecisionKey appends a key for the encoded decisions of a message. If two messages have the same key, their
// handlers have the same lane and the same colours.
func (s *Stamper) AppendDecisionKey(key []byte, text string) []byte {
	if text == "" {
		return key
	}
	var carriedBuf, servingBuf [4]sdk.Decision
	_, _, carried, err := tracing.Parse(text, carriedBuf[:0])
	if err != nil {
		return append(append(key, '?'), text...)
	}
	key = append(key, tracing.LaneOf(text)...)
	for _, d := range mq.Serving(s.tracer.Client().Rules(), s.localCaller(), carried, servingBuf[:0]) {
		key = append(append(key, '~', byte(d.Color)), d.Channel...)
	}
	return key
}

// propagatorFields returns the names of the properties that the propagator may set.
func (s *Stamper) propagatorFields() []string {
	if s.config.Propagator == nil || s.config.PropagatorFields != nil {
		return s.config.PropagatorFields
	}
	return s.config.Propagator.Fields()
}

// setDecisions sets the decisions and the epoch. If they exceed the limit, it omits both, because each of them is
// useless without the other.
func (s *Stamper) setDecisions(ctx context.Context, topic string, msg *editor, text string) {
	msg.Set(tracing.Key, text)
	if text == "" {
		msg.Set(mq.KeyEpoch, "")
		return
	}
	msg.Set(mq.KeyEpoch, s.epochProperty())
	if excess := msg.excess(); excess > 0 {
		msg.Set(tracing.Key, "")
		msg.Set(mq.KeyEpoch, "")
		s.sentWithoutDecisions.Add(1)
		s.warnPropertiesTooLarge(ctx, topic, excess)
	}
}

// warnPropertiesTooLarge logs the first message that has no space for its decisions.
func (s *Stamper) warnPropertiesTooLarge(ctx context.Context, topic string, excess int) {
	s.logOnce.Do(func() {
		s.tracer.Client().Logger().LogAttrs(ctx, slog.LevelWarn, "bluegreen: the properties of a message are too large, so it is sent without its colour decisions; later occurrences are counted but not logged",
			slog.String("topic", topic), slog.Int("excess", excess))
	})
}
