package pullloop

import (
	"context"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// Pauses between two attempts to lock a queue that another member holds. They are short at first,
// because a member that gives up a queue only waits for its running handlers.
const (
	lockRetryDelay    = 20 * time.Millisecond
	maxLockRetryDelay = 500 * time.Millisecond
)

// acquireQueue blocks until the member may read the queue or must give it up. It reports whether the
// broker may have granted the lock. This can also be the case when the queue must be given up.
func (x *queueReader) acquireQueue() bool {
	began, unsure := time.Now(), false
	var holder missingLockHolder
	for failures := 0; ; {
		if wait := x.timeUntilAcquireAllowed(x.queue.Broker); wait > 0 && x.ctx.Err() == nil {
			pause.For(x.ctx, wait)
			continue
		}
		if x.ctx.Err() != nil || !x.config.UsesQueueLocks {
			return unsure || x.ctx.Err() == nil
		}
		asked := time.Now()
		isGranted, err := x.lock(x.deadlineCtx)
		switch {
		case err != nil:
			unsure = true
			failures++
			pause.For(x.ctx, retryBackoff.Delay(failures))
		case isGranted:
			x.markLockGranted(asked)
			x.recordLockHolder()
			return true
		default:
			unsure, failures = false, 0
			x.freeOrphanedLock(&holder)
			d := min(max(time.Since(began)/10, lockRetryDelay), maxLockRetryDelay)
			pause.For(x.ctx, d/2+rand.N(d))
		}
	}
}

// lock requests the lock of the queue and reports whether the broker has granted it.
func (x *queueReader) lock(ctx context.Context) (bool, error) {
	b, _ := x.broker(x.queue.Broker)
	held, err := x.cluster.Lock(ctx, b, x.config.Group, x.lockID, []remoting.Queue{x.queue})
	return slices.Contains(held, x.queue), err
}

// confirmLock checks whether the member still has the lock.
func (x *queueReader) confirmLock(ctx context.Context) {
	asked := time.Now()
	switch isGranted, err := x.lock(ctx); {
	case err != nil:
	case isGranted:
		x.markLockGranted(asked)
	default:
		x.markLockDenied()
	}
}

// unlock releases the lock. It first waits for a renewal that is in progress: if that arrived at
// the broker after the release, it would lock the queue for a minute without a holder.
func (x *queueReader) unlock() {
	x.lockMu.Lock()
	defer x.lockMu.Unlock()
	x.isLockReleased = true
	x.mu.Lock()
	denied := x.lease.wasDenied
	x.mu.Unlock()
	if denied || !x.config.UsesQueueLocks {
		return
	}
	ctx, cancel := x.finalContext()
	defer cancel()
	b, _ := x.broker(x.queue.Broker)
	if err := x.cluster.Unlock(ctx, b, x.config.Group, x.lockID, []remoting.Queue{x.queue}); err != nil {
		x.config.Log.Warn("bluegreen: cannot unlock a queue; other members get it when the lock expires in a minute", "group", x.config.Group, "queue", x.String(), "error", err)
	}
}

// A killed process does not unlock its queues. Any member can do that if it knows the holder, but
// brokers do not tell it. So a holder locks under a name that follows from a number, its token, and
// commits the token as the offset of a queue that does not exist. Brokers store such offsets, and
// consoles do not show them.
const (
	holderQueueIDBase = 1 << 20 // added to the ID of the queue
	noHolderToken     = 0
)

// freesOrphanedLocks reports whether members free the locks of members that the broker no longer lists.
// Ordered members do not: the holder may only have lost its connection while a handler still runs.
func (l *Loop) freesOrphanedLocks() bool { return l.config.UsesQueueLocks && !l.config.IsOrdered }

// holderToken returns the token of a member, which is positive.
func holderToken(clientID string) int64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(clientID))
	return int64(h.Sum64()>>1) | 1
}

func lockIDForToken(token int64) string { return "bluegreen-" + strconv.FormatInt(token, 10) }

func (x *queueReader) holderQueue() remoting.Queue {
	q := x.queue
	q.ID += holderQueueIDBase
	return q
}

// recordLockHolder stores the member's token for the queue. Without it, a crash leaves the queue locked
// until the lock expires.
func (x *queueReader) recordLockHolder() {
	if !x.freesOrphanedLocks() {
		return
	}
	err := x.cluster.CommitOffset(x.ctx, x.config.Group, x.holderQueue(), holderToken(x.config.ClientID))
	if err != nil && x.ctx.Err() == nil {
		x.config.Log.Debug("bluegreen: cannot record the holder of a queue lock", "group", x.config.Group, "queue", x.String(), "error", err)
	}
}

// clearLockHolder removes the member's token, so that the member keeps the lock after it unregisters.
func (x *queueReader) clearLockHolder() {
	x.lockMu.Lock()
	defer x.lockMu.Unlock()
	if x.freesOrphanedLocks() && !x.isLockReleased && x.isLocked() {
		ctx, cancel := x.finalContext()
		defer cancel()
		_ = x.cluster.CommitOffset(ctx, x.config.Group, x.holderQueue(), noHolderToken) // at worst, messages in work are repeated
	}
}

// missingLockHolder is the holder of a lock, if the broker does not list it as a member.
type missingLockHolder struct {
	token                        int64
	firstMissedAt, lastCheckedAt time.Time
}

// freeOrphanedLock unlocks the queue if its holder has been missing for the grace period.
func (x *queueReader) freeOrphanedLock(s *missingLockHolder) {
	now := time.Now()
	if !x.freesOrphanedLocks() || now.Sub(s.lastCheckedAt) < maxLockRetryDelay/2 {
		return
	}
	b, _ := x.broker(x.queue.Broker)
	token, _, err := x.cluster.QueryOffset(x.ctx, x.config.Group, x.holderQueue())
	var members []string
	if err == nil && token != noHolderToken {
		members, err = x.cluster.MembersOnBroker(x.ctx, b, x.config.Group)
	}
	if err != nil || slices.ContainsFunc(members, func(id string) bool { return holderToken(id) == token }) {
		token = noHolderToken
	}
	if token != s.token {
		s.token, s.firstMissedAt = token, now
	}
	if s.lastCheckedAt = now; token != noHolderToken && now.Sub(s.firstMissedAt) >= x.config.Timings.MissingMemberGracePeriod {
		_ = x.cluster.Unlock(x.ctx, b, x.config.Group, lockIDForToken(token), []remoting.Queue{x.queue}) // the next check repeats it
	}
}
