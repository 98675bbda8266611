package pullloop

import (
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// handlerWaitLimit is how long the next pull waits for running handlers if no further message is waiting.
const handlerWaitLimit = 100 * time.Millisecond

// pullOnce pulls once and begins the messages. Normally the pull also commits the messages of the
// previous round. While handlers of earlier rounds still run, pulls do not wait at the broker and
// commits are separate requests: a pull that the broker processes late must not undo a newer commit.
func (x *queueReader) pullOnce() error {
	if x.config.IsOrdered && !x.awaitOrderedCall() {
		return nil
	}
	limit := x.config.MessagesPerPull
	if x.config.IsOrdered && x.currentRole() == backupReader {
		if err := x.endReferral(); err != nil || x.ctx.Err() != nil {
			return err
		}
		limit = max(1, x.config.MessagesPerCall)
	}
	return x.pullAndDispatch(limit)
}

// pullAndDispatch is pullOnce for at most limit messages.
func (x *queueReader) pullAndDispatch(limit int) error {
	r := remoting.PullRequest{Group: x.config.Group, Queue: x.queue, Subscription: x.subscription()}
	x.mu.Lock()
	running, done, isKnown, doubted := len(x.calls), x.progress.committableOffset(), x.progress.committedOffset != unknownOffset, x.lease.lastDisconnectAt
	r.Offset, r.MaxMessages = x.progress.nextOffset, min(limit, x.config.MaxInFlightMessages-x.inFlightMessages)
	seeksEnd := x.config.LocalOffsets != nil && x.catchUpOffset == unknownOffset
	isFull := r.MaxMessages <= 0 || x.inFlightBytes >= x.config.MaxInFlightBytes || x.progress.pendingOffsetSpan() >= int64(x.config.MaxOffsetSpan)
	x.mu.Unlock()
	if err := x.commitBeforePull(running, isKnown); err != nil {
		return err
	}
	switch {
	case running == 0 && !seeksEnd:
		r.LongPollTimeout = x.config.Timings.LongPollTimeout
		if x.config.LocalOffsets == nil {
			r.CommitOffset = done
		}
	case isFull:
		x.awaitAtMostCalls(running/2, handlerWaitLimit)
		return nil
	}
	p, err := x.pull(r)
	switch {
	case x.ctx.Err() != nil:
		return nil // finishCalls commits
	case r.Subscription.Expression != x.sub.wire.Expression && remoting.IsRefusal(err):
		x.filter = filterState{nextAttemptTime: time.Now().Add(x.config.Timings.RetryDelay)}
		return nil
	case err != nil:
		return errors.Join(err, x.commit(x.deadlineCtx))
	case r.CommitOffset > 0:
		x.recordCommit(r.CommitOffset, doubted)
		x.lastCommit = time.Now()
	}
	if err := x.processPull(p); err != nil {
		return err
	}
	switch {
	case p.NextOffset == r.Offset:
		x.awaitAtMostCalls(0, handlerWaitLimit) // the queue is empty, so pause while any handler runs
	case p.NextOffset >= p.MaxOffset || x.config.PullInterval > 0:
		x.awaitAtMostCalls(running, handlerWaitLimit)
	}
	if x.config.PullInterval > 0 {
		return x.commit(x.deadlineCtx) // before the pause
	}
	return nil
}

// commitBeforePull sends the commits that the next pull cannot carry. isKnown is false if the
// broker may have lost earlier ones.
func (x *queueReader) commitBeforePull(running int, isKnown bool) error {
	switch {
	case !isKnown:
		x.recordLockHolder()
		return x.commit(x.deadlineCtx)
	case x.config.LocalOffsets != nil, x.readsFromSlave(): // a slave ignores the commit in a pull
		return x.commit(x.deadlineCtx)
	case running > 0:
		x.commitIfDue()
	}
	return nil
}

// awaitOrderedCall waits for the end of the running call of an ordered queue, and applies its rollback.
// It returns false if the queue must be given up.
func (x *queueReader) awaitOrderedCall() bool {
	if !x.awaitSlot() {
		return false
	}
	<-x.handlerSlots
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.mustRewind {
		x.progress.reset(x.progress.committableOffset())
		x.mustRewind = false
	}
	return x.ctx.Err() == nil
}

// processPull begins the messages of a pull and moves on to the next offset.
func (x *queueReader) processPull(p remoting.PullResult) error {
	x.mu.Lock()
	if x.queueEnd = p.MaxOffset; x.catchUpOffset == unknownOffset && p.NextOffset >= p.MaxOffset {
		x.catchUpOffset = p.MaxOffset
	}
	x.mu.Unlock()
	if p.Code != remoting.CodeSuccess && p.MaxOffset < x.nextOffset() && x.readsFromSlave() {
		pause.For(x.ctx, recheckDelay) // the slave lacks the last messages of its master
		return nil
	}
	switch p.Code {
	case remoting.CodeSuccess:
		msgs, err := Decode(p.Body)
		if err != nil {
			return err
		}
		x.dispatch(msgs, p)
	case remoting.CodePullOffsetMoved:
		x.config.Log.Warn("bluegreen: the offset of a queue is out of range; continuing at the next available message",
			"group", x.config.Group, "queue", x.String(), "offset", x.nextOffset(), "next", p.NextOffset)
		x.awaitIdle() // the offsets of running handlers may occur again
		x.mu.Lock()
		x.progress.reset(p.NextOffset)
		x.mu.Unlock()
	default:
		if p.NextOffset == x.nextOffset() && p.Code == remoting.CodePullRetry {
			pause.For(x.ctx, lockRetryDelay)
		}
		x.advanceOffset(p.NextOffset)
	}
	return nil
}

// filterState is the state of [Config.BrokerFilter] at the broker of a queue.
type filterState struct {
	acceptedExpression string    // last expression that the broker has accepted
	nextAttemptTime    time.Time // no expression is tried before this time
}

// subscription returns the selector for the next pull. It asks the broker before it uses a new
// expression, because a pull with an invalid expression returns all messages without an error.
func (x *queueReader) subscription() remoting.Subscription {
	s := x.sub.wire
	if x.config.BrokerFilter == nil || time.Now().Before(x.filter.nextAttemptTime) {
		return s
	}
	expression := x.config.BrokerFilter(x.queue.Topic)
	if expression == "" {
		return s
	}
	if expression != x.filter.acceptedExpression {
		b, _ := x.broker(x.queue.Broker)
		err := x.cluster.CheckSQL(x.ctx, []remoting.Broker{b}, x.config.Group, x.queue.Topic, expression)
		if err != nil {
			wait := x.config.Timings.RetryDelay
			if remoting.IsRefusal(err) {
				wait = x.config.Timings.FilterRetryDelay
				x.config.OnFilterRefused(err)
			}
			x.filter = filterState{nextAttemptTime: time.Now().Add(wait)}
			return s
		}
		x.filter.acceptedExpression = expression
	}
	s.ExpressionType, s.Expression = "SQL92", expression
	return s
}
