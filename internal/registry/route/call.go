// Package route selects the instances that a call may go to, according to the
// decisions of its request. It does not depend on an RPC framework; the packages rpc, bggrpc and
// registry/pick connect it with one.
package route

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcolor"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// maxRefreshWait limits how long a call waits for rules by which another process has already decided
// the request. Only one call waits for each revision.
const maxRefreshWait = 200 * time.Millisecond

// Starter starts the calls of one process. The zero Starter is ready to use. Its methods may be
// called concurrently.
type Starter struct {
	slabPool   sync.Pool // of *callSlab
	lostColors atomic.Pointer[cachedLostColors]

	mu               sync.Mutex
	awaitedRevisions map[string]int64 // by channel: the newest revision that a call has waited for
}

// maxAwaitedChannels limits the number of channels that a Starter remembers, because their names come from
// other processes.
const maxAwaitedChannels = 256

// callSlab is memory for several calls, which is allocated at once. Each element is used for one call
// only and never reused, because an attempt can outlive its call (forking and failback clusters).
type callSlab struct {
	calls     [16]Call
	usedCount int
}

// allocate returns a zero Call.
func (s *Starter) allocate() *Call {
	b, _ := s.slabPool.Get().(*callSlab)
	if b == nil {
		b = &callSlab{}
	}
	c := &b.calls[b.usedCount]
	if b.usedCount++; b.usedCount < len(b.calls) {
		s.slabPool.Put(b)
	}
	return c
}

// Call is one call with all its attempts. Its methods may be called concurrently, because forking
// clusters make attempts in parallel.
type Call struct {
	ctx                        context.Context // of the request; crossings are recorded in its span
	tracer                     *tracing.Tracer
	trail                      *tracing.Trail
	start                      tracing.CallStart // the lock of the trail guards it
	rules                      *sdk.Rules        // one snapshot for all attempts
	lostColors                 *lostcolor.Breaker
	ownsTrail                  bool   // the call has opened the trail: it is itself a request
	endStandaloneInFlightCount func() // ends the count of a call that began after its request had ended; nil otherwise
	isEnded                    atomic.Bool
	hasReply                   atomic.Bool // the callback has received the reply

	isLaneEmpty atomic.Bool // the lane is known to have no instance
	isProbe     atomic.Bool // the present attempt tests a colour that the process avoids

	mu                   sync.Mutex
	decision             sdk.Decision
	service              string
	targetName           string // see SetTarget
	targetPath           string // see SetPath
	targetHasSDK         bool
	releaseTrail         func() // ends the count of Hold; nil: the call is not held
	endPendingRetryCount func() // stops counting the next attempt; nil: none is expected
}

// Start starts a call of the request that trail belongs to. The caller must end it with End.
func (s *Starter) Start(ctx context.Context, tracer *tracing.Tracer, trail *tracing.Trail) *Call {
	c := s.allocate()
	c.ctx, c.tracer, c.trail, c.lostColors = ctx, tracer, trail, s.lostColorsOf(tracer)
	c.start = trail.BeginCall(ctx)
	activity := tracer.Client().Activity()
	if c.ownsTrail = trail.Open(activity); !c.ownsTrail && trail.Ended() {
		c.endStandaloneInFlightCount = countDecisions(activity, trail.Decisions())
	}
	c.rules = s.rulesForCall(ctx, tracer.Client(), trail)
	return c
}

// Attempted counts the result of one attempt for the service and colour that it went to. So a failure
// counts even if a retry hides it, or if the instance hangs and reports nothing.
// An attempt that has failed after the call was cancelled follows the rule of [tracing.Trail.EndAttempt].
func (c *Call) Attempted(hasFailed bool) {
	c.AttemptedWith(tracing.Result{Failed: hasFailed, IsCanceled: hasFailed && outcome.IsCanceled(c.ctx)}, nil)
}

// AttemptedWith is like [Call.Attempted], with the status and the error for the log. err may be nil.
func (c *Call) AttemptedWith(result tracing.Result, err error) {
	d, service := c.Decided()
	c.isProbe.CompareAndSwap(true, false) // a retry uses the other colour
	c.trail.EndAttempt(c.ctx, &c.start, d, service, result, err)
	if c.ownsTrail && result.Failed {
		c.trail.RecordError(err)
	}
}

// StreamFailed replaces [Call.Attempted] and [Call.Fail] for a stream that has failed after it was opened. The
// failure is an outer result, see [tracing.Result].
func (c *Call) StreamFailed() {
	c.AttemptedWith(tracing.Result{Failed: true, IsOuter: true}, nil)
	c.Fail()
}

// Fail marks the request as failed if the call is the whole request. Otherwise the handler that made
// the call decides that.
func (c *Call) Fail() {
	if c.ownsTrail {
		c.trail.Fail()
	}
}

// End ends the call. It no longer counts as in flight.
func (c *Call) End() {
	c.isEnded.Store(true)
	c.mu.Lock()
	release := c.releaseTrail
	c.releaseTrail = nil
	c.mu.Unlock()
	if release != nil {
		release()
	}
	if c.ownsTrail {
		c.trail.Close()
	}
	if c.endStandaloneInFlightCount != nil {
		c.endStandaloneInFlightCount()
	}
}

// rulesForCall returns the rules for the call. If newer rules than those of this process have decided the
// request, and their channel is unknown here, rulesForCall waits a short time for them, once per revision.
func (s *Starter) rulesForCall(ctx context.Context, client *sdk.Client, trail *tracing.Trail) *sdk.Rules {
	rules := client.Rules()
	channel, revision, newer := rules.Newer(trail.Decisions())
	if !newer {
		return rules
	}
	client.Refresh(channel, revision)
	if rules.Channel(channel) != nil {
		return rules // known, but older: the decision is followed as it is
	}
	if !s.claimRefreshWait(channel, revision) {
		return rules
	}
	ctx, cancel := context.WithTimeout(ctx, maxRefreshWait)
	defer cancel()
	client.WaitFor(ctx, channel, revision)
	return client.Rules()
}

// claimRefreshWait reports whether no call has waited for this revision of the channel or a newer one. It then
// stores the revision.
func (s *Starter) claimRefreshWait(channel string, revision int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	before, known := s.awaitedRevisions[channel]
	if before >= revision {
		return false
	}
	if s.awaitedRevisions == nil || !known && len(s.awaitedRevisions) >= maxAwaitedChannels {
		s.awaitedRevisions = map[string]int64{}
	}
	s.awaitedRevisions[channel] = revision
	return true
}

// Decided returns the decision of an earlier attempt, if there is one, and the service that it is
// about.
func (c *Call) Decided() (sdk.Decision, string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.decision, c.service
}

// storeDecision stores the decision of an attempt, and reports whether it differs from the previous one.
func (c *Call) storeDecision(d sdk.Decision, service string) (news bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	news = c.decision != d
	c.decision, c.service = d, service
	return news
}

// Pick returns the instances of v that an attempt of the call may go to. It also counts crossings.
// If the request had no decision for the channel, Pick stores the new one in the trail, so that the
// request's other calls follow it.
func Pick[T comparable](c *Call, v *view.View[T]) (p view.Picked[T]) {
	keep, _ := c.Decided()
	request := sdk.Request{Carried: c.trail.Decisions(), Seed: c.trail.Seed(), Lane: c.trail.Lane()}
	caller := c.tracer.Client().Identity().Caller()
	p = v.Pick(c.rules, caller, request, keep)
	if p.Decision.Crossing() && c.refusesCrossings(p.Decision.Channel) {
		caller.Converged = true
		p = v.Pick(c.rules, caller, request, keep)
	}
	if _, isCarried := sdk.Find(request.Carried, p.Decision.Channel); p.Decision.Reason != sdk.None && !isCarried && !c.pin(p.Decision) {
		request.Carried = c.trail.Decisions()
		p = v.Pick(c.rules, caller, request, keep)
	}
	if c.avoidsColor(&p.Decision, p.Service) {
		divert(c, v, &p)
	}
	c.trail.RecordCall(cmp.Or(p.Service, v.OnlyService()))
	if p.Ambiguous {
		c.tracer.Counters().Crossing("", "ambiguous")
	}
	if p.LaneEmpty && !c.isLaneEmpty.Swap(true) {
		c.tracer.Counters().Crossing("", "lane-empty")
		tracing.AnnotateLane(c.ctx, c.trail.Lane(), p.Lane)
	}
	if p.Decision.Reason != sdk.None && c.storeDecision(p.Decision, p.Service) && p.Decision.Crossing() {
		c.Crossed(p.Decision)
	}
	return p
}

// Crossed counts a call that did not go to its decided colour, and records this in the span of the
// request.
func (c *Call) Crossed(d sdk.Decision) {
	c.tracer.Counters().Crossing(d.Channel, d.Reason)
	tracing.Annotate(c.ctx, d)
}

// refusesCrossings reports whether a call must fail rather than go to the other colour of a channel.
func (c *Call) refusesCrossings(channel string) bool {
	ch := c.rules.Channel(channel)
	return ch != nil && ch.WhenEmpty == sdk.Fail && c.tracer.Client().HasConverged(channel)
}

// pin stores a new decision in the trail. It returns false if another call of the request has chosen the other colour first.
func (c *Call) pin(d sdk.Decision) bool {
	d.Color, d.Reason, d.Refused = d.From, sdk.Late, false
	return c.trail.Pin(d).Color == d.Color
}
