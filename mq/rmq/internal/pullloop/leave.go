package pullloop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// finalRequestTimeout is the timeout of requests after the deadline of Leave, and of the last requests to a
// broker that is unreachable.
const finalRequestTimeout = time.Second

// Leave ends the membership. It begins no further messages, waits for the running handlers, commits
// their messages, unlocks the queues and unregisters from the brokers. When ctx ends, it no longer
// waits for handlers; an ordered member then completes the leave in the background. Later calls
// return the result of the first call.
func (l *Loop) Leave(ctx context.Context) error {
	l.leaveOnce.Do(func() { l.leaveErr = l.doLeave(ctx) })
	return l.leaveErr
}

func (l *Loop) doLeave(ctx context.Context) (late error) {
	defer context.AfterFunc(ctx, l.expireDeadline)()
	defer l.expireDeadline() // a handler that still runs then blocks nothing
	if ctx.Err() != nil {
		l.expireDeadline()
	}
	l.stop()
	l.rebalanceWorkers.Wait() // no readers are started after this
	readers, idle := l.copyReaders(), make(chan struct{})
	go func() {
		awaitReaders(readers)
		l.handlers.Wait() // includes handlers whose message was sent back
		close(idle)
	}()
	l.awaitHandlers(idle, readers)
	if n := l.countRunningHandlers(readers); n > 0 {
		late = fmt.Errorf("%d handlers are still running: %w", n, cmp.Or(context.Cause(ctx), context.Cause(l.deadlineCtx)))
	}
	if late != nil && l.config.IsOrdered {
		l.unregisterEarly()
		go l.close(readers)
		return late
	}
	l.close(readers)
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(errors.Join(l.leaveErrors...), late)
}

// countRunningHandlers returns the number of running handlers, including one that a reader is just registering.
func (l *Loop) countRunningHandlers(readers []*queueReader) (n int64) {
	for _, x := range readers {
		x.mu.Lock()
		n += int64(len(x.calls))
		x.mu.Unlock()
	}
	return max(n, l.activeHandlers.Load())
}

func awaitReaders(readers []*queueReader) {
	for _, x := range readers {
		<-x.done
	}
}

// awaitHandlers blocks until idle is closed or the deadline of Leave has passed. If that takes
// long, a member with locks unregisters, so that other members get the queues that it has given up.
func (l *Loop) awaitHandlers(idle <-chan struct{}, readers []*queueReader) {
	slow := time.NewTimer(l.config.Timings.SlowHandlerThreshold)
	defer slow.Stop()
	for {
		select {
		case <-idle:
			return
		case <-l.deadlineCtx.Done():
			return
		case <-slow.C:
		}
		if l.config.UsesQueueLocks {
			var all sync.WaitGroup
			for _, x := range readers {
				all.Go(x.clearLockHolder)
			}
			all.Wait()
			l.unregisterEarly()
		}
	}
}

// close waits until the readers have given up their queues, and closes the connections.
func (l *Loop) close(readers []*queueReader) {
	awaitReaders(readers)
	l.stopBrokers()
	limit := time.AfterFunc(finalRequestTimeout, l.cancelRequests)
	l.brokerLoops.Wait()
	limit.Stop()
	l.cancelRequests()
	l.cluster.Close()
}

// addLeaveError adds an error to the result of Leave if the member is leaving.
func (l *Loop) addLeaveError(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.IsLeaving() && !slices.ContainsFunc(l.leaveErrors, func(e error) bool { return e.Error() == err.Error() }) {
		l.leaveErrors = append(l.leaveErrors, err)
	}
}

// finalContext returns a context for the final requests of a reader.
func (x *queueReader) finalContext() (context.Context, context.CancelFunc) {
	if _, isConnected := x.broker(x.queue.Broker); x.deadlineCtx.Err() != nil || !isConnected {
		return context.WithTimeout(context.Background(), finalRequestTimeout)
	}
	return context.WithTimeout(x.deadlineCtx, remoting.DefaultTimeout)
}

// finishCalls waits for the begun messages and commits for the last time.
func (x *queueReader) finishCalls() {
	switch {
	case x.config.IsOrdered:
		x.awaitOrderedHandler()
	case !x.config.UsesQueueLocks && !x.IsLeaving():
		x.awaitAtMostCalls(0, x.config.Timings.SlowHandlerThreshold) // another member already reads the queue
	default:
		x.awaitLastCalls()
		x.abandonCalls()
	}
	x.applyReset()
	err := x.commitFinalOffset()
	x.mu.Lock()
	isConfirmed := x.progress.committableOffset() == x.progress.confirmedOffset
	x.mu.Unlock()
	if err == nil || isConfirmed { // then the commit was only a precaution after a lost connection
		return
	}
	x.addLeaveError(err)
	x.config.Log.Warn("bluegreen: cannot commit the offset of a queue; its last messages will be delivered again",
		"group", x.config.Group, "queue", x.String(), "error", err)
}

// awaitLastCalls blocks until all calls have ended or the deadline of Leave has passed. New code that can still be
// aborted gets only [Timings.MoveLimit] for a queue that moves. Otherwise its hung handlers would keep the queue from
// the old code for good.
func (x *queueReader) awaitLastCalls() {
	for began := time.Now(); x.deadlineCtx.Err() == nil && !x.hasAtMostCalls(0); x.awaitAtMostCalls(0, recheckDelay) {
		if !x.IsLeaving() && x.isOnTrial() && time.Since(began) >= x.config.Timings.MoveLimit {
			x.config.Log.Warn("bluegreen: giving up a queue whose handlers do not return; their messages will be delivered again",
				"group", x.config.Group, "queue", x.String())
			return
		}
	}
}

// awaitOrderedHandler waits for the running handler, because the next member must not begin before it has
// returned. An abandoned handler only gets a moment to notice the end of its context.
func (x *queueReader) awaitOrderedHandler() {
	select {
	case x.handlerSlots <- struct{}{}:
		return
	case <-x.config.WorkContext.Done():
	}
	select {
	case x.handlerSlots <- struct{}{}:
	case <-time.After(x.config.Timings.SlowHandlerThreshold):
		x.config.Log.Warn("bluegreen: an ordered handler ignores the end of its context; another member continues its queue", "group", x.config.Group, "queue", x.String())
	}
}

// commitFinalOffset commits the offset, unless another member has the queue. It tries three times, but
// does not wait for a broker that does not answer.
func (x *queueReader) commitFinalOffset() error {
	for failures := 1; ; failures++ {
		ctx, cancel := x.finalContext()
		if x.isLockUncertain() {
			x.confirmLock(ctx)
		}
		var err error
		if x.isLocked() {
			err = x.commit(ctx)
		}
		isLate := errors.Is(ctx.Err(), context.DeadlineExceeded)
		cancel()
		if err == nil || failures == 3 || isLate && failures == 2 {
			return err
		}
		pause.For(x.deadlineCtx, retryBackoff.Delay(failures))
	}
}

// abandonCalls gives up the calls that outlast awaitLastCalls. It sends their messages back
// if later ones are finished; otherwise the next member would repeat all of them.
func (x *queueReader) abandonCalls() {
	var all sync.WaitGroup
	x.mu.Lock()
	for c := range x.calls {
		blocks := c.firstOffset < x.progress.lastFinishedOffset && x.config.LocalOffsets == nil
		all.Go(func() { x.endCall(c, blocks && x.sendBackRunningCall(c, shortestDelayLevel) == nil) })
	}
	x.mu.Unlock()
	all.Wait()
}
