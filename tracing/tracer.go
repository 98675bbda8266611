package tracing

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/internal/rules/listdemand"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Tracer creates the trails of one process. Create one with [New] and share it; all methods may
// be called concurrently.
type Tracer struct {
	client            *sdk.Client
	counters          *Counters
	isStartupWaitOver atomic.Bool // the wait at the start of the process has ended
	logParseErrorOnce sync.Once   // for the first text that cannot be parsed

	lostContexts *lostcontext.Detector
	process      *processState
	dns          *dnsReport
	traces       *recentTraces
	census       *census.Recorder
	listDemand   *listdemand.Demand
}

// processState contains the data that all tracers of a client share.
type processState struct {
	counters        Counters
	hijackedConns   hijackedConns
	lateCalls       lateCalls
	arrivalLog      arrivalLog
	drainedHandlers atomic.Int64 // running calls of HandleWhileDrained
	awaitWorkOnce   sync.Once    // registers the shutdown hook with the first call of Go
	laneSectionOnce sync.Once
	dns             dnsReport
	traces          recentTraces
}

// New returns a tracer that follows the rules of client. All tracers of a client share the same
// [Counters].
func New(client *sdk.Client) *Tracer {
	recorder, lostColors := client.Process().Outcomes, client.Process().LostColors
	recorder.Logger.Store(client.Logger())
	p := client.Process().Tracing.Get(func() *processState {
		return &processState{counters: Counters{outcomes: recorder, lostColors: lostColors, identity: client.Identity(), lane: newLaneCounter(client)}}
	})
	p.reportLaneCounts(client)
	return &Tracer{
		client: client, counters: &p.counters, lostContexts: lostContextDetector(client, recorder), process: p,
		dns: &p.dns, traces: &p.traces, census: censusRecorder(client), listDemand: client.Process().ListDemand,
	}
}

// Client returns the client that the tracer was created with.
func (t *Tracer) Client() *sdk.Client { return t.client }

// Counters returns the counters of the process.
func (t *Tracer) Counters() *Counters { return t.counters }

// Wait blocks until the rules are available, like [sdk.Client.WaitLoaded]: only in the first
// seconds of a process. After that, it returns immediately. Adapters call it before they decide
// the root of a request. It does not wait for an [sdk.Opener] that is not open, because the process
// may never learn where its rules are.
func (t *Tracer) Wait(ctx context.Context) {
	if t.isStartupWaitOver.Load() || !isOpen(t.client.Source()) {
		return
	}
	if err := t.client.WaitLoaded(ctx); err == nil || ctx.Err() == nil {
		t.isStartupWaitOver.Store(true)
	}
}

func isOpen(source sdk.Source) bool {
	opener, opensLater := source.(sdk.Opener)
	if !opensLater {
		return true
	}
	select {
	case <-opener.Opened():
		return true
	default:
		return false
	}
}

// Start begins a request with this process as its root. It decides the request for every active
// channel and returns a context with the trail. If attributes is nil, it uses those of
// [ContextWithAttributes]. All requests of the trace in ctx share one seed; without a trace, it is random.
// If ctx already has a trail, even an ended one, Start returns that trail and decides nothing.
//
// [sdk.Rules.EnterLane] selects the lane. If no channel is active and the request is in no lane,
// Start returns a nil trail. It then allocates only in a process that makes calls without a request,
// see [Tracer.StartCall].
//
// The caller must open the trail. If its call of [Trail.Open] returns true, the caller must also
// close the trail.
func (t *Tracer) Start(ctx context.Context, attributes sdk.Attributes) (context.Context, *Trail) {
	if trail := FromContext(ctx); trail != nil {
		return ctx, trail
	}
	t.lostContexts.Plain.Cover(ctx)
	return t.startRoot(ctx, attributes)
}

func (t *Tracer) startRoot(ctx context.Context, attributes sdk.Attributes) (context.Context, *Trail) {
	rules := t.client.Rules()
	request := sdk.Request{Attributes: attributes, Now: time.Now}
	if attributes == nil && rules.Asks() {
		request.Attributes = attributesFromContext(ctx)
	}
	return t.newRootTrail(ctx, rules, t.selectLane(rules, request), rootRequest{Request: request})
}

// StartIn works like [Tracer.Start] but sets the lane of the request; "" means no lane. The
// attributes do not affect the lane. Use it for work that was started in a certain lane.
func (t *Tracer) StartIn(ctx context.Context, lane string, attributes sdk.Attributes) (context.Context, *Trail) {
	if trail := FromContext(ctx); trail != nil {
		return ctx, trail
	}
	t.lostContexts.Plain.Cover(ctx)
	rules := t.client.Rules()
	if attributes == nil && rules.Asks() {
		attributes = attributesFromContext(ctx)
	}
	return t.newRootTrail(ctx, rules, lane, rootRequest{Attributes: attributes, Now: time.Now})
}

// rootRequest is a request that begins here.
type rootRequest struct {
	sdk.Request
	isNewVisitor   bool          // Visitor was drawn for this request
	isRepeatedDraw bool          // see Trail.isRepeatedDraw
	httpRequest    *http.Request // nil for other work
}

// newRootTrail creates the trail of a request that begins here.
func (t *Tracer) newRootTrail(ctx context.Context, rules *sdk.Rules, lane string, request rootRequest) (context.Context, *Trail) {
	if lane == "" && !rules.AnyActive() {
		return t.lostContexts.MarkIfNeeded(ctx), nil
	}
	if request.httpRequest != nil {
		request.Seed = t.traces.drawSeed(request.httpRequest)
	} else {
		request.Seed, request.isRepeatedDraw = t.traces.seedOf(ctx)
	}
	n := t.decideRoot(rules, t.caller(), lane, request)
	if request.httpRequest == nil && t.process.drainedHandlers.Load() > 0 {
		t.moveFromOwnColor(&n.trail)
	}
	return t.attachTrail(ctx, n)
}

// decideRoot returns a trail with a decision for each active channel.
func (t *Tracer) decideRoot(rules *sdk.Rules, caller sdk.Caller, lane string, request rootRequest) *trailContext {
	n := &trailContext{trail: Trail{seed: request.Seed, lane: lane, isRoot: true, isRepeatedDraw: request.isRepeatedDraw, counters: t.counters}}
	trail := &n.trail
	ds := rules.DecideRoot(caller, request.Request, trail.inlineDecisions[:0])
	for i := 0; i < len(ds) && request.isNewVisitor; i++ {
		if ds[i].Reason == sdk.ByVisitor { // a new ID is a fair draw, which the gate split can check
			ds[i].Reason = sdk.ByShare
		}
	}
	if len(request.Carried) == 0 {
		trail.seed = markSeed(rules, request.Request, ds)
	}
	t.applyBrake(rules, trail, ds)
	trail.setInitialState(append(ds, request.Carried...), "")
	return n
}

// selectLane returns the lane for a request that carries none.
func (t *Tracer) selectLane(rules *sdk.Rules, request sdk.Request) string {
	lane, ignored := rules.EnterLane(t.caller(), request)
	if ignored != 0 {
		t.counters.ignoredAttributes.increment(series{reason: ignored.String()})
	}
	return lane
}

// Receive begins a request that another process has sent with the given text; found is false if
// the carrier had no text. If the text is missing or cannot be parsed, Receive uses the baggage
// member in ctx. [sdk.Rules.Arrive] determines the decisions for all further calls: a process of
// an active channel replaces the carried colour with its own. If the text was decided by newer
// rules than this process has, Receive triggers a refresh of the client.
//
// If the request carries nothing and ctx has a trail that has not ended, Receive returns that
// trail. Otherwise, if no channel is active, it returns ctx and a nil trail, and does not
// allocate.
//
// The sender may be a process without the SDK that has only passed the text on. So a drain of this
// service waits for the quiet time; [Tracer.ReceiveDirect] avoids that.
//
// The caller must open the trail. If its call of [Trail.Open] returns true, the caller must also
// close the trail.
func (t *Tracer) Receive(ctx context.Context, text string, found bool) (context.Context, *Trail) {
	if !found {
		text = ""
	}
	return t.receive(ctx, text, fromAnyCaller)
}

// ReceiveDirect works like [Tracer.Receive] for a request that no caller without the SDK has routed
// to this process: a call whose [TargetKey] names what it has reached, or a message.
func (t *Tracer) ReceiveDirect(ctx context.Context, text string) (context.Context, *Trail) {
	return t.receive(ctx, text, fromSDK)
}

// ReceiveFromOutside works like [Tracer.Receive] for a request of a client that must not choose its colour. This
// process decides the request. Neither the baggage in ctx nor the ID of its trace affects the decision.
func (t *Tracer) ReceiveFromOutside(ctx context.Context) (context.Context, *Trail) {
	t.listDemand.Raise() // an entry should have the lists before a release asks for them
	return t.receive(withoutBaggage(ctx), "", fromOutside)
}

// origin says who has sent a request.
type origin int

const (
	fromAnyCaller origin = iota // see Receive
	fromSDK                     // see ReceiveDirect
	fromOutside                 // see ReceiveFromOutside
)

func (t *Tracer) receive(ctx context.Context, text string, from origin) (context.Context, *Trail) {
	isDirect := from == fromSDK
	t.counters.outcomes.ReceivedRequests.Add(1)
	t.lostContexts.Plain.CoverIfNeeded(ctx)
	if accepted, trail := t.beginInboundRequest(ctx, incomingDecisions{text: text, carrier: carrierOwn, baggageText: FromBaggage(ctx), callerHasSDK: isDirect}); trail != nil {
		return accepted, trail
	}
	if trail := FromContext(ctx); trail != nil && !trail.Ended() {
		return ctx, trail
	}
	rules := t.client.Rules()
	request := sdk.Request{Now: time.Now}
	if rules.Asks() {
		request.Attributes = attributesFromContext(ctx)
	}
	lane := t.selectLane(rules, request)
	if lane == "" && !rules.AnyActive() {
		return t.lostContexts.MarkIfNeeded(ctx), nil
	}
	if from == fromOutside {
		request.Seed = t.traces.drawSeedFor(trace.SpanContextFromContext(ctx).TraceID())
	} else {
		request.Seed, _ = t.traces.seedOf(ctx)
	}
	t.recordRequestWithoutDecision(rules)
	n := t.newInboundTrail(rules, "", lane, request)
	n.trail.mayHaveBypassedRouting = !isDirect
	return t.attachTrail(ctx, n)
}

// recordRequestWithoutDecision records that a request arrived from a caller that may not report. If such callers may
// call a colour, control waits longer before it certifies that colour.
func (t *Tracer) recordRequestWithoutDecision(rules *sdk.Rules) {
	if ch := rules.ActiveChannel(t.client.Identity().Service); ch != nil {
		t.client.Activity().Counter(ch.Name).Undecided(ch.Revision)
	}
}

// Names of the carriers in metrics and events.
const (
	carrierOwn     = "own"
	carrierLegacy  = "legacy"
	carrierBaggage = "baggage"
)

// incomingDecisions contains the texts that a request carries.
type incomingDecisions struct {
	text         string // under the own key or a legacy one
	carrier      string // name of the carrier of text
	baggageText  string // text in the baggage
	callerHasSDK bool   // see ReceiveDirect
}

// beginInboundRequest begins a request with the texts that it carries. The trail is nil if there are none or
// none can be parsed.
func (t *Tracer) beginInboundRequest(ctx context.Context, c incomingDecisions) (context.Context, *Trail) {
	if c.text == "" && c.baggageText == "" {
		return ctx, nil
	}
	var buf [2 * maxInlineDecisions]sdk.Decision
	text := c.text
	request, hasSeed, ok := t.parseIncomingDecisions(ctx, c.carrier, text, buf[:0])
	if ok && c.baggageText != "" && c.baggageText != text {
		t.counters.carrierConflicts.Add(1)
	}
	if !ok {
		text = c.baggageText
		request, hasSeed, ok = t.parseIncomingDecisions(ctx, carrierBaggage, text, buf[:0])
	}
	if !ok {
		return ctx, nil
	}
	if !hasSeed {
		request.Seed, _ = t.traces.seedOf(ctx)
	}
	rules := t.client.Rules()
	n := t.newInboundTrail(rules, text, LaneOf(text), request)
	if n.trail.mayHaveBypassedRouting = !c.callerHasSDK; !c.callerHasSDK {
		t.recordRequestWithoutDecision(rules)
	}
	return t.attachTrail(ctx, n)
}

// parseIncomingDecisions parses a text; ok is false if the text is empty or invalid.
func (t *Tracer) parseIncomingDecisions(ctx context.Context, carrier, text string, buf []sdk.Decision) (r sdk.Request, hasSeed, ok bool) {
	if text == "" {
		return r, false, false
	}
	seed, hasSeed, ds, err := Parse(text, buf)
	if err != nil {
		t.recordParseError(ctx, carrier, err)
		return r, false, false
	}
	return sdk.Request{Seed: seed, Carried: ds, Now: time.Now}, hasSeed, true
}

// newInboundTrail creates the trail of an inbound request. If text is empty, this process is the root.
func (t *Tracer) newInboundTrail(rules *sdk.Rules, text, lane string, request sdk.Request) *trailContext {
	n := &trailContext{trail: Trail{seed: request.Seed, lane: lane, isRoot: text == "", counters: t.counters}}
	trail := &n.trail
	if own := t.client.Identity().Lane; own != "" && trail.lane == "" { // all requests caused by a process of a lane belong to the lane
		trail.lane, text = own, ""
	}
	if request.Attributes != nil { // Arrive does not return the reason of a decision that it makes
		var buf [maxInlineDecisions]sdk.Decision
		trail.seed = markSeed(rules, request, rules.DecideRoot(t.caller(), request, buf[:0]))
	}
	ds := rules.Arrive(t.caller(), request, trail.inlineDecisions[:0])
	t.applyBrake(rules, trail, ds)
	for i := range ds {
		if ds[i].Reason != sdk.Carried {
			text = ""
		}
	}
	for i := range request.Carried {
		if name, revision, newer := rules.Newer(request.Carried[i : i+1]); newer {
			t.client.Refresh(name, revision)
		}
	}
	trail.setInitialState(ds, text)
	return n
}

// attachTrail counts the decisions of a new trail, adds them to the span, and stores the trail in the
// context. It also updates an existing text in the context's baggage.
func (t *Tracer) attachTrail(ctx context.Context, n *trailContext) (context.Context, *Trail) {
	trail := &n.trail
	t.recordDecisions(ctx, trail)
	trail.RecordTrace(ctx)
	n.Context = renewBaggageMember(ctx, trail)
	return n, trail
}

// renewBaggageMember replaces the text in the baggage of ctx with that of the trail. It adds none.
func renewBaggageMember(ctx context.Context, trail *Trail) context.Context {
	if member := FromBaggage(ctx); member != "" && member != trail.Text() {
		return ContextWithBaggage(ctx, trail.Text())
	}
	return ctx
}

func (t *Tracer) recordDecisions(ctx context.Context, trail *Trail) {
	for _, d := range trail.Decisions() {
		t.counters.Decision(d.Channel, d.Color, d.Reason)
		if d.Ignored != 0 {
			t.counters.ignoredAttributes.increment(series{channel: d.Channel, reason: d.Ignored.String()})
		}
	}
	t.annotateSpan(ctx, trail)
}

func (t *Tracer) caller() sdk.Caller {
	return t.client.Identity().Caller()
}

// recordParseError records a text that could not be parsed.
func (t *Tracer) recordParseError(ctx context.Context, carrier string, err error) {
	t.counters.countCarrierError(carrier, err)
	annotateError(ctx, carrier, err)
	t.logParseErrorOnce.Do(func() {
		t.client.Logger().LogAttrs(ctx, slog.LevelWarn, "bluegreen: ignoring a request's invalid colour decisions; further errors are counted but not logged",
			slog.String("carrier", carrier), slog.Any("error", err))
	})
}
