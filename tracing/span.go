package tracing

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Attributes of spans, events and metrics.
const (
	AttrChannel  = attribute.Key("bluegreen.channel")
	AttrColor    = attribute.Key("bluegreen.color")
	AttrSource   = attribute.Key("bluegreen.decision.source") // the reason
	AttrRevision = attribute.Key("bluegreen.rule.revision")   // spans only
	AttrTrail    = attribute.Key("bluegreen.trail")           // the complete text; spans only
	AttrFrom     = attribute.Key("bluegreen.color.decided")   // crossings only
	AttrCarrier  = attribute.Key("bluegreen.carrier")
	AttrReason   = attribute.Key("bluegreen.reason")
	AttrLane     = attribute.Key("bluegreen.lane")
	AttrServing  = attribute.Key("bluegreen.lane.serving") // lane whose instances serve the call; lane-empty only
)

// Events of spans. They report anomalies only.
const (
	EventCrossing     = "bluegreen.crossing"      // cross-colour call
	EventMisrouted    = "bluegreen.misrouted"     // the request reached a process of another colour than the one it carried
	EventCarrierError = "bluegreen.carrier.error" // the carried text could not be parsed
	EventLaneEmpty    = "bluegreen.lane.empty"    // the lane of the request lists the service but has no instance of it
)

// Annotate adds an event for a cross-colour call to the span in ctx. It does nothing for other
// calls. It does not change the attributes of the span, because they describe the request that
// makes the call. Adapters call it.
func Annotate(ctx context.Context, d sdk.Decision) {
	if !d.Crossing() {
		return
	}
	if span := trace.SpanFromContext(ctx); span.IsRecording() {
		span.AddEvent(EventCrossing, trace.WithAttributes(AttrChannel.String(d.Channel),
			AttrFrom.String(d.From.String()), AttrColor.String(d.Color.String()), AttrReason.String(string(d.Reason))))
	}
}

// AnnotateLane adds an event to the span in ctx: the lane of the request lists the service, but
// the call goes to another lane or to the baseline. Adapters call it.
func AnnotateLane(ctx context.Context, lane, serving string) {
	if span := trace.SpanFromContext(ctx); span.IsRecording() {
		span.AddEvent(EventLaneEmpty, trace.WithAttributes(AttrLane.String(lane), AttrServing.String(serving)))
	}
}

// AnnotateSpan gives a new span the colour and the lane of the request in parent, the context in which the span
// has started. The span of a server or a consumer gets all decisions. Programs use bgotel.SpanProcessor.
func (t *Tracer) AnnotateSpan(parent context.Context, span trace.Span, kind trace.SpanKind) {
	trail := FromContext(parent)
	if kind == trace.SpanKindServer || kind == trace.SpanKindConsumer {
		trail.recordSpan(span.SpanContext())
		t.setAllDecisions(span, trail)
		return
	}
	// Package crossings takes a span with a channel or a trail for the arrival of a request.
	if lane := trail.Lane(); lane != "" {
		span.SetAttributes(AttrLane.String(lane))
	}
	if d, ok := t.decisionForSpans(trail); ok {
		span.SetAttributes(AttrColor.String(d.Color.String()))
	}
}

// annotateSpan adds the decisions of a new trail to the span in ctx, which has started before the request.
func (t *Tracer) annotateSpan(ctx context.Context, trail *Trail) {
	if span := trace.SpanFromContext(ctx); span.IsRecording() {
		t.setAllDecisions(span, trail)
	}
}

func (t *Tracer) setAllDecisions(span trace.Span, trail *Trail) {
	if lane := trail.Lane(); lane != "" {
		span.SetAttributes(AttrLane.String(lane), AttrTrail.String(trail.Text()))
	}
	d, ok := t.decisionForSpans(trail)
	if !ok {
		return
	}
	setDecision(span, d)
	span.SetAttributes(AttrTrail.String(trail.Text()))
	if d.Reason == sdk.Arrived && trail.claimMisroutedEvent() {
		span.AddEvent(EventMisrouted, trace.WithAttributes(AttrChannel.String(d.Channel), AttrColor.String(d.Color.String())))
	}
}

// decisionForSpans returns the decision for the channel of this process, or otherwise the first one.
func (t *Tracer) decisionForSpans(trail *Trail) (sdk.Decision, bool) {
	ds := trail.Decisions()
	if len(ds) == 0 {
		return sdk.Decision{}, false
	}
	if ch := t.client.Rules().ActiveChannel(t.client.Identity().Service); ch != nil {
		if own, ok := sdk.Find(ds, ch.Name); ok {
			return own, true
		}
	}
	return ds[0], true
}

func setDecision(span trace.Span, d sdk.Decision) {
	span.SetAttributes(AttrChannel.String(d.Channel), AttrColor.String(d.Color.String()),
		AttrSource.String(string(d.Reason)), AttrRevision.Int64(d.Revision))
}

func annotateError(ctx context.Context, carrier string, err error) {
	if span := trace.SpanFromContext(ctx); span.IsRecording() {
		span.AddEvent(EventCarrierError, trace.WithAttributes(AttrCarrier.String(carrier), AttrReason.String(errorReason(err))))
	}
}

// claimMisroutedEvent reports whether the request has had no [EventMisrouted] yet.
func (t *Trail) claimMisroutedEvent() (isFirst bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	isFirst, t.hasMisroutedEvent = !t.hasMisroutedEvent, true
	return isFirst
}
