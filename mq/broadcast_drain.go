package mq

import (
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// A broadcast is state, not traffic: no other process handles it for this one. So a consumer that has run before a
// drain continues until its process stops, and the drain does not count that work.

// broadcastCalls connects the [Runner] of a group with the [Calls] of its members.
type broadcastCalls struct {
	isBroadcasting atomic.Bool
	// started and running count the messages whose handlers began while the colour was not drained.
	started, running atomic.Int64
}

// isColorDrained reports whether the rules give the process no messages, and do not prepare it for requests.
func isColorDrained(rules *sdk.Rules, self sdk.Caller) bool {
	ch := processActiveChannel(rules, self)
	return ch != nil && ch.Standby != self.Color && ch.StageOf(self.Color) < sdk.Consuming
}

// shouldRunBroadcastConsumer reports whether a [Broadcasting] consumer of the process self must run. Unlike a
// base group, it also runs in a lane, at stage consuming and on standby: the process may serve requests there.
//
// It continues in a drain if it has run before, unless its code is withdrawn. A process that starts in a drain
// waits, because its code has not passed the checks that open a colour.
func shouldRunBroadcastConsumer(rules *sdk.Rules, self sdk.Caller, hasRun bool) bool {
	switch {
	case self.Lane != "" || self.Color == sdk.Neutral:
		return true
	case isColorDrained(rules, self):
		return hasRun && !processActiveChannel(rules, self).IsWithdrawn(self.Color)
	default:
		return rules.Origin() != sdk.NotLoaded
	}
}

// isDrainedBroadcast reports whether the consumer is broadcasting and its colour is drained.
func (r *Runner) isDrainedBroadcast() bool {
	return r.isBroadcasting && isColorDrained(r.client.Rules(), r.localCaller())
}

// broadcastWork returns the work of a broadcasting consumer without the messages that it handles in a drain.
func (r *Runner) broadcastWork(w sdk.Work) sdk.Work {
	w.Starts = r.broadcasts.started.Load() // before Running, see sdk.Work
	w.Running = r.broadcasts.running.Load()
	if r.isDrainedBroadcast() {
		w.Drained, w.Pending = true, 0
	}
	return w
}
