package pullloop

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// minCommitInterval is the minimum time between two commits that are separate requests.
const minCommitInterval = 100 * time.Millisecond

// queueReader reads one queue. It exists from the time at which the member wants the queue until it has
// given it up.
type queueReader struct {
	*Loop
	queue        remoting.Queue
	messageQueue *primitive.MessageQueue // the same queue, as used in messages
	sub          *Subscription
	handlerSlots chan struct{} // has an element for each running handler; shared by a topic unless it is ordered

	// Used only by the goroutine of run.
	filter        filterState
	lastCommit    time.Time
	idleTimer     *time.Timer
	hasPullFailed bool

	isPulling atomic.Bool // the reader waits for a broker that has answered its last pull
	isBusy    atomic.Bool // the reader waits for a free handler, or for [Limits.PullInterval]

	cancelRelease context.CancelFunc // not nil while the queue is assigned to another member; used only by rebalanceLoop

	ctx  context.Context // ends when the queue must be given up
	stop context.CancelFunc
	done chan struct{}

	lockMu         iolock.Lock // held while the lock is renewed or released
	isLockReleased bool        // the lock was released; guarded by lockMu

	mu                              sync.Mutex
	lease                           lease
	pauseCount                      int           // no call begins while it is above 0
	changed                         chan struct{} // closed when lease or pauseCount changes
	progress                        progress
	queueEnd                        int64 // at the last pull
	role                            role
	resetOffset                     *int64 // where a console wants the queue to continue; nil: no reset
	catchUpOffset                   int64  // the end of the queue when a pull first reached it; unknownOffset before
	mustRewind                      bool   // an ordered handler has asked for a rollback
	calls                           map[*handlerCall]struct{}
	inFlightMessages, inFlightBytes int         // of the calls
	awaitedCallCount                int         // number of calls for which the reader waits
	callCountReached                wake.Signal // receives a signal when the number of calls reaches awaitedCallCount
}

func newQueueReader(l *Loop, q remoting.Queue, r role) *queueReader {
	x := &queueReader{
		Loop: l, queue: q, messageQueue: &primitive.MessageQueue{Topic: q.Topic, BrokerName: q.Broker, QueueId: q.ID}, sub: l.subs[q.Topic],
		handlerSlots: l.handlerSlots[q.Topic], done: make(chan struct{}), lease: lease{needsNoLock: !l.config.UsesQueueLocks}, changed: make(chan struct{}),
		progress: newProgress(unknownOffset, unknownOffset), calls: map[*handlerCall]struct{}{}, callCountReached: wake.NewSignal(),
		role: r, catchUpOffset: unknownOffset,
	}
	if l.config.IsOrdered {
		x.handlerSlots = make(chan struct{}, 1)
	}
	x.ctx, x.stop = context.WithCancel(l.ctx)
	return x
}

// run acquires the queue, reads it and gives it up.
func (x *queueReader) run() {
	defer x.removeReader(x)
	defer close(x.done)
	defer x.stop()
	if x.awaitTurn(); !x.acquireQueue() {
		return
	}
	defer x.unlock()
	if x.initProgress() {
		x.pullUntilStopped()
		x.stop()
		x.finishCalls()
	}
}

// String returns the topic, the broker and the ID of the queue.
func (x *queueReader) String() string {
	return fmt.Sprintf("%s/%s/%d", x.queue.Topic, x.queue.Broker, x.queue.ID)
}

// initProgress determines the start offset. It returns false if the queue must be given up first.
func (x *queueReader) initProgress() bool {
	for failures := 0; x.ctx.Err() == nil; {
		begin, err := x.readStartOffset()
		if err == nil {
			x.mu.Lock()
			x.progress = newProgress(begin, begin)
			x.mu.Unlock()
			return true
		}
		failures++
		x.reportFailure(failures, "cannot read the start offset of a queue", err)
		pause.For(x.ctx, retryBackoff.Delay(failures))
	}
	return false
}

// readStartOffset returns the start offset, determined as in the client. A start offset that is chosen now is
// committed before any message is handled, because a later choice would give another result.
func (x *queueReader) readStartOffset() (begin int64, err error) {
	var ok bool
	if local := x.config.LocalOffsets; local != nil {
		begin, ok = local.get(x.queue)
	} else {
		begin, ok, err = x.cluster.StartOffset(x.ctx, x.config.Group, x.queue)
	}
	if err != nil || ok {
		return begin, err
	}
	retries := strings.HasPrefix(x.queue.Topic, remoting.RetryPrefix)
	switch from := x.startPosition(); {
	case from.Kind == FromFirstOffset, from.Kind == FromLastOffset && retries:
		return 0, nil
	case from.Kind == FromTimestamp && !retries:
		begin, err = x.cluster.SearchOffset(x.ctx, x.queue, from.Timestamp)
	default:
		begin, err = x.cluster.MaxOffset(x.ctx, x.queue)
	}
	if err == nil {
		err = x.storeOffset(x.ctx, begin)
	}
	return begin, err
}

func (x *queueReader) startPosition() StartPosition {
	if x.config.StartPosition.Kind == FromLastOffset && x.config.LateTopicStart != nil {
		if at, isLate := x.config.LateTopicStart(x.queue.Topic); isLate {
			return StartPosition{Kind: FromTimestamp, Timestamp: at}
		}
	}
	return x.config.StartPosition
}

// storeOffset stores the offset of the queue, on the broker or locally.
func (x *queueReader) storeOffset(ctx context.Context, offset int64) error {
	if local := x.config.LocalOffsets; local != nil {
		local.set(x.queue, offset)
		return nil
	}
	return x.cluster.CommitOffset(ctx, x.config.Group, x.queue, offset)
}

// pullUntilStopped pulls and handles messages until the queue must be given up or is lost.
func (x *queueReader) pullUntilStopped() {
	for failures := 0; x.awaitStartAllowed(); {
		err := x.pullOnce()
		switch {
		case x.ctx.Err() != nil:
			return
		case err == nil:
			failures = 0
			if x.config.PullInterval > 0 {
				x.isBusy.Store(true)
				pause.For(x.ctx, x.config.PullInterval)
				x.isBusy.Store(false)
			}
		default:
			failures++
			x.reportFailure(failures, "cannot pull messages from a queue", err)
			pause.For(x.ctx, retryBackoff.Delay(failures))
		}
	}
}

// reportFailure logs the first of several failures and requests a new read of the routes.
func (x *queueReader) reportFailure(failures int, what string, err error) {
	x.needsRoutes.Store(true)
	x.wake.Notify()
	if failures == 1 && x.ctx.Err() == nil {
		x.config.Log.Warn("bluegreen: "+what+"; retrying", "group", x.config.Group, "queue", x.String(), "error", err)
	}
}

var errLockUncertain = errors.New("cannot commit: the lock of the queue may have been lost")

// commit commits the current offset of the queue if the broker does not have it yet.
func (x *queueReader) commit(ctx context.Context) error {
	x.mu.Lock()
	done, committed, may := x.progress.committableOffset(), x.progress.committedOffset, x.lease.mayCommit(time.Now())
	doubted := x.lease.lastDisconnectAt
	x.mu.Unlock()
	if done == committed {
		return nil
	}
	if !may {
		return errLockUncertain
	}
	x.lastCommit = time.Now()
	if err := x.storeOffset(ctx, done); err != nil {
		return err
	}
	x.recordCommit(done, doubted)
	return nil
}

// commitIfDue commits unless the last commit was a moment ago. A later commit makes up for a failure.
func (x *queueReader) commitIfDue() {
	if time.Since(x.lastCommit) >= minCommitInterval {
		_ = x.commit(x.deadlineCtx)
	}
}

// recordCommit records that the broker has stored an offset. doubted is lease.lastDisconnectAt from before
// the request.
func (x *queueReader) recordCommit(offset int64, doubted time.Time) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.progress.confirmedOffset = offset
	if x.lease.lastDisconnectAt.Equal(doubted) { // otherwise the broker may have lost this commit too
		x.progress.committedOffset = offset
	}
}

// awaitStartAllowed blocks until messages may be begun. It returns false if the queue must be given up or is
// lost.
func (x *queueReader) awaitStartAllowed() bool {
	for {
		x.mu.Lock()
		now := time.Now()
		may, lost, changed := x.mayStartCall(now), x.lease.isLost(now), x.changed
		x.mu.Unlock()
		if lost || x.ctx.Err() != nil {
			return false
		}
		if may {
			return true
		}
		look := time.NewTimer(recheckDelay)
		select {
		case <-changed:
		case <-look.C:
		case <-x.ctx.Done():
		}
		look.Stop()
	}
}

// mayStartCall reports whether a call may begin now. The caller holds x.mu.
func (x *queueReader) mayStartCall(now time.Time) bool {
	return x.pauseCount == 0 && x.lease.mayStartCall(now, x.config.Timings.LockValidity)
}

// updateLease changes the lease and wakes the goroutines that wait for a change.
func (x *queueReader) updateLease(do func(*lease)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	do(&x.lease)
	close(x.changed)
	x.changed = make(chan struct{})
}

func (x *queueReader) markLockGranted(asked time.Time) {
	x.updateLease(func(l *lease) { l.grant(asked) })
}

// markLockUncertain records that the broker may have lost the lock and the last commit, as a killed broker
// does.
func (x *queueReader) markLockUncertain(now time.Time) {
	x.updateLease(func(l *lease) {
		l.markUncertain(now)
		x.progress.committedOffset = unknownOffset
	})
}

func (x *queueReader) markLockDenied() {
	x.updateLease(func(l *lease) { l.deny() })
	x.config.Log.Warn("bluegreen: another member has locked a queue; messages that this process is handling may be handled twice",
		"group", x.config.Group, "queue", x.String())
}

// isLocked reports whether the lock was granted and is not known to be lost.
func (x *queueReader) isLocked() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return !x.lease.isLost(time.Now())
}

func (x *queueReader) isLockUncertain() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.lease.isUncertain()
}

func (x *queueReader) nextOffset() int64 {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.progress.nextOffset
}

func (x *queueReader) advanceOffset(to int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.progress.advance(to)
}
