package mq

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// urgentCatchUpLimit is how long broadcasts may delay the return of the old code.
const urgentCatchUpLimit = 10 * time.Second

// BroadcastMember is a [Member] of a [Broadcasting] consumer that knows its backlog.
type BroadcastMember interface {
	// HasCaughtUp reports whether the member has handled the messages that waited for it. It must not block.
	HasCaughtUp() bool
}

// CatchUpRestarter is a [BroadcastMember] that can measure its backlog again.
type CatchUpRestarter interface {
	// RestartCatchUp makes HasCaughtUp refer to the messages that wait now. It must not block.
	RestartCatchUp()
}

// renewCatchUp restarts the catch-up at the end of a drain, in which the member may have fallen behind. The caller
// holds r.mu.
func (r *Runner) renewCatchUp(isDrained bool) {
	if m, ok := r.groups[0].member.(CatchUpRestarter); ok && r.wasDrained && !isDrained {
		m.RestartCatchUp()
	}
	r.wasDrained = isDrained
}

// isCatchingUp reports whether the colour must not get its first requests yet, because of this member.
func (r *Runner) isCatchingUp(member Member) bool {
	m, ok := member.(BroadcastMember)
	return ok && r.awaitsFirstShare() != nil && !m.HasCaughtUp()
}

// awaitsFirstShare returns the channel if the consumer is broadcasting, and its colour is open without a share.
func (r *Runner) awaitsFirstShare() *sdk.Channel {
	self := r.localCaller()
	ch := processActiveChannel(r.client.Rules(), self)
	if r.isBroadcasting && ch != nil && ch.Closing(self.Color) && (ch.Standby == self.Color || ch.StageOf(self.Color) == sdk.Consuming) {
		return ch
	}
	return nil
}

// watchCatchUp makes the client report when a broadcasting consumer has caught up, until the runner stops. On the
// way back it also ends the wait: old code with a stale cache is better than bad code.
func (r *Runner) watchCatchUp() {
	changed, self := wake.NewSignal(), r.localCaller()
	defer r.client.Subscribe(func(*sdk.Rules) { changed.Notify() })()
	for ; r.ctx.Err() == nil; pause.Until(r.ctx, changed, 0) {
		began := time.Now()
		for ch := r.awaitsFirstShare(); ch != nil && pause.For(r.ctx, memberPollInterval); ch = r.awaitsFirstShare() {
			isUrgent := ch.Release.Back || ch.IsWaived(self.Service, self.Color.Other())
			r.skipsCatchUp.Store(isUrgent && time.Since(began) >= urgentCatchUpLimit)
			if !r.client.Converged(ch.Name) && len(r.blockers(ch)) == 0 {
				r.client.Recheck()
			}
		}
		r.skipsCatchUp.Store(false)
	}
}
