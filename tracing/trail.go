package tracing

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Trail contains the decisions of one request in one process. All calls of the request share it.
// The first decision for a channel is final, except for a stream ([Operation]) and after the request
// ([Detach]). All methods may be called concurrently. They may also be called on a nil Trail, which has no
// decisions and counts nothing.
type Trail struct {
	lane                   string
	counters               *Counters
	seed                   sdk.Seed
	isRoot                 bool
	isRepeatedDraw         bool // an earlier request of the same trace had the same seed
	isProbe                bool // a health check, a scrape or the work of HandleWhileDrained: the trail never opens
	mayHaveBypassedRouting bool // the sender may have chosen this process without the SDK

	response response // of an HTTP request; here, it needs no allocation

	state    atomic.Pointer[trailState]
	isStream atomic.Bool // see Operation.IsStream

	retainCount int32 // guarded by mu; here, it fills a gap

	mu                sync.Mutex // held by writers only
	hasMisroutedEvent bool       // a span has got EventMisrouted
	hasEnded          bool
	hasFailed         bool
	hasClientLeft     bool         // when the request ended
	reportsFailure    bool         // the process handles the request and reports its failure
	kind              outcome.Kind // see SetOperation
	hasLocalSpan      bool         // see recordSpan
	trace             outcome.Trace
	calls             callLog
	operation         string
	route             string
	err               *error // see RecordError; a pointer keeps the trail small
	marks             outcome.MarkSet
	running           outcome.Running
	activity          *sdk.Activity // counters of the open trail; nil: the trail is not open
	strayChannels     []string      // channels in which the request counts as stray
	changedAt         time.Duration // since processStart: the start of a timed request or else 0, and then its end

	initialState    trailState // the first state and space for its decisions, to avoid allocations
	inlineDecisions [maxInlineDecisions]sdk.Decision
}

// maxInlineDecisions is the number of decisions that a trail can store without a separate
// allocation.
const maxInlineDecisions = 3

// latencySampleRatio means that one of four requests is timed, by its seed. Reading the clock twice would
// be a large part of the total cost per request.
const latencySampleRatio = 4

// trailState is immutable after it was published.
type trailState struct {
	decisions []sdk.Decision // sorted by channel
	text      string
	boxedText atomic.Value // text; see Trail.TextValue
}

type (
	contextKey        struct{}
	requestContextKey struct{} // finds the trailContext, which ends when the client leaves
)

// trailContext is a context with a trail, in one allocation.
type trailContext struct {
	context.Context
	trail Trail
}

// Value implements context.Context.
func (n *trailContext) Value(key any) any {
	switch key {
	case contextKey{}:
		return &n.trail
	case requestContextKey{}:
		return n
	}
	return n.Context.Value(key)
}

// FromContext returns the trail in ctx, or nil. ctx may also be gin's context of a request.
func FromContext(ctx context.Context) *Trail {
	t, _ := lostcontext.Value(ctx, contextKey{}).(*Trail)
	return t
}

// NewContext returns a context with the trail t. A nil t hides the trail of ctx.
func NewContext(ctx context.Context, t *Trail) context.Context {
	return context.WithValue(ctx, contextKey{}, t)
}

// Decisions returns the current decisions, sorted by channel. The slice must not be changed.
func (t *Trail) Decisions() []sdk.Decision {
	if t == nil {
		return nil
	}
	return t.state.Load().decisions
}

// Text returns the text to send to other processes. It equals the received text, byte for byte,
// unless a decision was added or replaced.
func (t *Trail) Text() string {
	if t == nil {
		return ""
	}
	return t.state.Load().text
}

// TextValue returns the same as Text, as an interface value for carriers such as the attachments
// of dubbo-go. The value is allocated only once per text, independent of the number of calls.
func (t *Trail) TextValue() any {
	if t == nil {
		return ""
	}
	s := t.state.Load()
	if v := s.boxedText.Load(); v != nil {
		return v
	}
	s.boxedText.Store(s.text)
	return s.boxedText.Load()
}

// Seed returns the seed of the request.
func (t *Trail) Seed() sdk.Seed {
	if t == nil {
		return 0
	}
	return t.seed
}

// Lane returns the lane of the request; "" if it is in none.
func (t *Trail) Lane() string {
	if t == nil {
		return ""
	}
	return t.lane
}

// Root reports whether this process is the root of the request.
func (t *Trail) Root() bool { return t != nil && t.isRoot }

// Pin adds a decision if the trail has none for its channel, and returns the valid one. If the
// trail is open, the new decision counts as in flight. A decision without a channel or a colour
// is returned but not added.
func (t *Trail) Pin(d sdk.Decision) sdk.Decision {
	if t == nil || d.Channel == "" || d.Color == sdk.Neutral {
		return d
	}
	if held, ok := sdk.Find(t.Decisions(), d.Channel); ok {
		return held
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	old := t.state.Load()
	if held, ok := sdk.Find(old.decisions, d.Channel); ok {
		return held
	}
	at, _ := slices.BinarySearchFunc(old.decisions, d.Channel, func(d sdk.Decision, name string) int {
		return strings.Compare(d.Channel, name)
	})
	now := &trailState{decisions: make([]sdk.Decision, 0, len(old.decisions)+1)}
	now.decisions = append(append(append(now.decisions, old.decisions[:at]...), d), old.decisions[at:]...)
	now.text = t.encodeDecisions(now.decisions)
	if t.activity != nil {
		t.activity.Counter(d.Channel).Begin(d.Color)
	}
	t.state.Store(now)
	t.counters.Decision(d.Channel, d.Color, d.Reason)
	return d
}

// Open counts the request as in flight in a, for each channel and colour of its decisions,
// including later ones. It reports whether this call opened the trail; in that case the caller
// must close it. A trail can be opened only once.
func (t *Trail) Open(a *sdk.Activity) bool {
	if t == nil || a == nil || t.isProbe {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.activity != nil || t.hasEnded {
		return false
	}
	t.activity = a
	t.startLatencyTimer()
	if t.lane != "" {
		a.Lane(t.lane).Begin(sdk.Neutral)
	}
	for _, d := range t.state.Load().decisions {
		c := a.Counter(d.Channel)
		if d.Reason != sdk.Carried && !t.mayHaveBypassedRouting { // the SDK has put the request on this colour
			c.Begin(d.Color)
		} else if c.BeginDecision(d) {
			t.strayChannels = append(t.strayChannels, d.Channel)
		}
		if t.isNewDraw(d) {
			c.Drew(d.Color)
		}
	}
	return true
}

// Fail marks the request of an open trail as failed. Close counts it, for metrics and the gate
// health.
func (t *Trail) Fail() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hasFailed = t.activity != nil
}

// Close ends the request. The decisions remain valid, and [Trail.Pin] can still add some. After
// all holds are released, the trail counts nothing. Further calls do nothing.
func (t *Trail) Close() { t.closeWith(Result{}, &Operation{}) }

// Hold keeps an open trail in flight after Close until release is called, so a drain waits for it. It is for
// adapters. A stop does not wait for it, and between releases there is no trail to hold; services use [Tracer.Go].
// If the trail is not open, Hold does nothing. Further calls of release do nothing.
func (t *Trail) Hold() (release func()) {
	if t == nil {
		return func() {}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.activity == nil {
		return func() {}
	}
	t.retainCount++
	return sync.OnceFunc(func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.retainCount--
		t.finishIfIdle()
	})
}

// end marks the request as ended. The caller holds t.mu.
func (t *Trail) end() {
	if !t.hasEnded {
		t.hasEnded, t.changedAt = true, time.Since(processStart)
	}
	t.finishIfIdle()
}

// finishIfIdle ends the counting when the trail is closed and nothing retains it.
func (t *Trail) finishIfIdle() {
	if !t.hasEnded || t.retainCount > 0 || t.activity == nil {
		return
	}
	for _, d := range t.state.Load().decisions {
		if c := t.activity.Counter(d.Channel); slices.Contains(t.strayChannels, d.Channel) {
			c.EndStray(d.Color)
		} else {
			c.End(d.Color)
		}
	}
	if t.lane != "" {
		t.activity.Lane(t.lane).End(sdk.Neutral)
	}
	t.activity = nil
}

// Ended reports whether the trail was closed.
func (t *Trail) Ended() bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hasEnded
}

// setInitialState sets ds as the first state. ds must be stored in the memory of t. If text is empty,
// setInitialState creates it.
func (t *Trail) setInitialState(ds []sdk.Decision, text string) {
	slices.SortFunc(ds, compareByChannel)
	if text == "" {
		text = t.encodeDecisions(ds)
	}
	t.initialState.decisions, t.initialState.text = ds, text
	t.state.Store(&t.initialState)
}

func (t *Trail) encodeDecisions(ds []sdk.Decision) string {
	var buf [128]byte
	return string(Append(buf[:0], t.lane, t.seed, ds))
}
