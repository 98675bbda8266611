package route

import (
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Trail returns the trail of the request that the call belongs to. Use it instead of the trail in
// the context: the failback cluster can make an attempt with the context of another request.
func (c *Call) Trail() *tracing.Trail { return c.trail }

// Hold counts the call as in flight until End, even if its request ends earlier. It is for work
// that continues after the response has begun, such as a stream. Call it at most once.
//
// A program may never end such a call, although its server has finished. So a drain ends the count
// of a call that is 10 s old, and relies on the count of the server. See [Call.SetTarget].
func (c *Call) Hold() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isEnded.Load() {
		return
	}
	activity, release := c.tracer.Client().Activity(), func() {}
	held := &heldCall{call: c, decisions: c.trail.Decisions(), isOnlyCount: c.decision.Color != sdk.Neutral && !c.targetHasSDK}
	switch {
	case c.ownsTrail || c.endStandaloneInFlightCount != nil: // counts until End anyway
	case held.isOnlyCount: // the request may leave the colour
		release = countDecisions(activity, held.decisions)
	default:
		release = c.trail.Hold()
	}
	task := activity.TrackPath(sdk.KindCall, c.targetName, sdk.TaskPath{Path: c.targetPath}, held)
	c.releaseTrail = func() { release(); task.End() }
}

// SetTarget says what an attempt calls: the name that a drain shows, and whether the process of the
// instance has the SDK and so counts its own requests.
func (c *Call) SetTarget(name string, hasSDK bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.targetName, c.targetHasSDK = name, hasSDK
}

// SetPath sets the path of an HTTP call. The process logs it if a drain waits for the call. No report contains it.
func (c *Call) SetPath(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.targetPath = path
}

// heldCall is a call as a task of its process.
type heldCall struct {
	call        *Call
	decisions   []sdk.Decision
	isOnlyCount bool // the called instance has a colour, but no SDK
}

// Decisions implements [sdk.Decided].
func (h *heldCall) Decisions() []sdk.Decision {
	if h.isOnlyCount || h.call.endStandaloneInFlightCount != nil { // it counts by these, also if its trail moves
		return h.decisions
	}
	return h.call.trail.Decisions()
}

// LeaveColor implements [sdk.Decided].
func (h *heldCall) LeaveColor(*sdk.Channel, sdk.Color) {
	if !h.isOnlyCount {
		h.call.End()
	}
}

// Over reports whether the call has ended. The failback cluster makes further attempts after that.
func (c *Call) Over() bool { return c.isEnded.Load() }

// Attempt counts an attempt of a call that has ended as in flight, until done is called. It ends
// the count of Await.
func (c *Call) Attempt() (done func()) {
	done = c.countInFlight()
	c.setPendingRetry(nil)
	return done
}

// Await counts the call as in flight until its next attempt, but for no longer than limit. It is
// for clusters that retry later.
func (c *Call) Await(limit time.Duration) {
	done := c.countInFlight()
	timer := time.AfterFunc(limit, done)
	c.setPendingRetry(func() {
		timer.Stop()
		done()
	})
}

// AwaitReply counts the call as in flight until Replied, but for no longer than limit. It is for
// attempts with a callback. The callback may receive the reply before AwaitReply is called.
func (c *Call) AwaitReply(limit time.Duration) {
	if c.hasReply.Load() {
		return
	}
	c.Await(limit)
	if c.hasReply.Load() {
		c.setPendingRetry(nil)
	}
}

// Replied ends the count of AwaitReply.
func (c *Call) Replied() {
	c.hasReply.Store(true)
	c.setPendingRetry(nil)
}

// setPendingRetry replaces the function that stops counting the next attempt, and calls the previous one.
func (c *Call) setPendingRetry(next func()) {
	c.mu.Lock()
	before := c.endPendingRetryCount
	c.endPendingRetryCount = next
	c.mu.Unlock()
	if before != nil {
		before()
	}
}

// countInFlight counts the decisions of the request as in flight. While the request runs, countInFlight retains its
// trail. After the request has ended, it counts the decisions separately.
func (c *Call) countInFlight() (done func()) {
	if !c.trail.Ended() {
		return c.trail.Hold()
	}
	return countDecisions(c.tracer.Client().Activity(), c.trail.Decisions())
}

// countDecisions counts the decisions of a request that has ended as in flight, until done is called.
func countDecisions(activity *sdk.Activity, decisions []sdk.Decision) (done func()) {
	isStray := make([]bool, len(decisions))
	for i, d := range decisions {
		isStray[i] = activity.Counter(d.Channel).BeginDecision(d)
	}
	return sync.OnceFunc(func() {
		for i, d := range decisions {
			if c := activity.Counter(d.Channel); isStray[i] {
				c.EndStray(d.Color)
			} else {
				c.End(d.Color)
			}
		}
	})
}
