package pullloop

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// setAssigned records whether the queue is assigned to this member. Only rebalanceLoop calls it.
func (x *queueReader) setAssigned(isOurs bool) {
	switch {
	case isOurs == (x.cancelRelease == nil):
	case isOurs:
		x.cancelRelease()
		x.cancelRelease = nil
	case x.config.IsOrdered || !x.config.UsesQueueLocks:
		x.stop()
	default:
		ctx, cancel := context.WithCancel(x.ctx)
		x.cancelRelease = cancel
		x.rebalanceWorkers.Go(func() { x.releaseWhenIdle(ctx) })
	}
}

// releaseWhenIdle ends the reader at a moment without running handlers, or returns when ctx ends. The next
// member has to wait for the lock, so the reader reads on while a slow handler runs. If slow handlers
// occupy most of the member, it needs the help of the others, and the reader ends after them.
func (x *queueReader) releaseWhenIdle(ctx context.Context) {
	for ctx.Err() == nil {
		x.addPauseCount(1)
		if x.pollCondition(ctx, x.config.Timings.SlowHandlerThreshold, func() bool { return len(x.calls) == 0 }) || ctx.Err() == nil && x.isOverloaded() {
			x.stop()
		}
		resumed := time.Now()
		x.addPauseCount(-1)
		for ctx.Err() == nil && !x.isOverloaded() && !x.pollCondition(ctx, x.config.Timings.SlowHandlerThreshold, func() bool { return x.countOlderCalls(resumed) == 0 }) {
		}
	}
}

func (x *queueReader) addPauseCount(n int) { x.updateLease(func(*lease) { x.pauseCount += n }) }

// pollCondition blocks until the condition holds, for at most the given time, and reports whether it
// does. It calls the condition with x.mu held.
func (x *queueReader) pollCondition(ctx context.Context, limit time.Duration, condition func() bool) bool {
	for began := time.Now(); ctx.Err() == nil; pause.For(ctx, lockRetryDelay/2) {
		x.mu.Lock()
		holds := condition()
		x.mu.Unlock()
		if holds || time.Since(began) >= limit {
			return holds
		}
	}
	return false
}

// countOlderCalls returns the number of calls that began before a time. The caller holds x.mu.
func (x *queueReader) countOlderCalls(t time.Time) (n int) {
	for c := range x.calls {
		if c.startedAt.Before(t) {
			n++
		}
	}
	return n
}

// isOverloaded reports whether slow calls occupy more than half of the handlers of the topic.
func (x *queueReader) isOverloaded() bool {
	slow, n := time.Now().Add(-x.config.Timings.SlowHandlerThreshold), 0
	for _, o := range x.copyReaders() {
		if o.queue.Topic == x.queue.Topic {
			o.mu.Lock()
			n += o.countOlderCalls(slow)
			o.mu.Unlock()
		}
	}
	return 2*n > x.config.MaxHandlers
}
