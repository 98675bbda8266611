package stamp

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"sync"
	"weak"

	"github.com/bluegreen-go/bluegreen/tracing"
)

// baggageKey is the property that holds W3C baggage.
const baggageKey = "baggage"

type property struct{ key, value string }

// traceWriter lets a propagator add properties to a message, but not replace those of the application.
type traceWriter struct {
	Message
	hasOwnTrace bool // the fields of two traces must not be mixed
	added       []property
}

var traceWriters = sync.Pool{New: func() any { return new(traceWriter) }}

// Set implements propagation.TextMapCarrier. It leaves out the decisions, which [Stamper.Stamp] writes.
func (w *traceWriter) Set(key, value string) {
	isOurs := slices.ContainsFunc(w.added, func(p property) bool { return p.key == key })
	switch {
	case key == tracing.Key, w.Get(key) != "" && !isOurs:
		return
	case key == baggageKey:
		value = withoutDecisions(value)
	case w.hasOwnTrace:
		return
	}
	if w.Message.Set(key, value); value != "" {
		w.added = append(w.added, property{key, value})
	}
}

// addTrace adds the trace of ctx to a message without one, and likewise the baggage, if there is room. identity
// points into the message.
func (s *Stamper) addTrace(ctx context.Context, identity *string, msg Message, fields []string) {
	isSet := func(field string) bool { return field != tracing.Key && msg.Get(field) != "" }
	w := traceWriters.Get().(*traceWriter)
	defer traceWriters.Put(w)
	w.Message, w.added = msg, w.added[:0]
	w.hasOwnTrace = slices.ContainsFunc(fields, func(field string) bool { return field != baggageKey && isSet(field) })
	s.config.Propagator.Inject(ctx, w)
	w.Message = nil
	switch {
	case len(w.added) == 0:
	case msg.SizeOverLimit() > 0:
		removeUnchanged(msg, w.added)
		s.sentWithoutTrace.Add(1)
	default:
		addedTraces.remember(identity, w.added)
	}
}

// removeEarlierTrace removes what an earlier send of the same message has added.
func removeEarlierTrace(identity *string, msg Message, fields []string) {
	if old := msg.Get(baggageKey); strings.Contains(old, tracing.Key) && slices.Contains(fields, baggageKey) {
		msg.Set(baggageKey, withoutDecisions(old))
	}
	if slices.ContainsFunc(fields, func(field string) bool { return msg.Get(field) != "" }) {
		addedTraces.removeFrom(identity, msg)
	}
}

// removeUnchanged removes the properties that still have the given value.
func removeUnchanged(msg Message, properties []property) {
	for _, p := range properties {
		if msg.Get(p.key) == p.value {
			msg.Set(p.key, "")
		}
	}
}

func withoutDecisions(baggage string) string {
	if !strings.Contains(baggage, tracing.Key) {
		return baggage
	}
	return tracing.RenewBaggage([]string{baggage}, "")
}

// copyDecisionsToBaggage copies the decisions of a message into its baggage if there is room, so that a
// consumer with only OpenTelemetry passes them on.
func copyDecisionsToBaggage(msg Message) {
	text, old := msg.Get(tracing.Key), msg.Get(baggageKey)
	if text == "" {
		return
	}
	if msg.Set(baggageKey, tracing.RenewBaggage([]string{old}, text)); msg.SizeOverLimit() > 0 {
		msg.Set(baggageKey, old)
	}
}

// traceMemory remembers the properties that propagators have added to a message, until the message is garbage.
// Without it, a message that is reused for another request would keep the trace and the baggage of the first one.
type traceMemory struct {
	mu        sync.Mutex
	byMessage map[weak.Pointer[string]][]property
}

// addedTraces is shared, because one message can pass through several producers.
var addedTraces = traceMemory{byMessage: map[weak.Pointer[string]][]property{}}

func (m *traceMemory) remember(identity *string, added []property) {
	key := weak.Make(identity)
	m.mu.Lock()
	defer m.mu.Unlock()
	old, isKnown := m.byMessage[key]
	m.byMessage[key] = append(old[:0], added...)
	if !isKnown {
		runtime.AddCleanup(identity, m.forget, key)
	}
}

func (m *traceMemory) removeFrom(identity *string, msg Message) {
	key := weak.Make(identity)
	m.mu.Lock()
	defer m.mu.Unlock()
	if added, isKnown := m.byMessage[key]; isKnown {
		removeUnchanged(msg, added)
		m.byMessage[key] = added[:0]
	}
}

func (m *traceMemory) forget(key weak.Pointer[string]) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.byMessage, key)
}
