package pullloop

import "time"

// lease is the state of a queue's lock from the view of its holder. Its methods do not read the
// clock; the caller passes all times.
type lease struct {
	needsNoLock      bool      // the queue needs no lock
	grantedAt        time.Time // time of the newest successful lock request; zero: not held
	lastDisconnectAt time.Time // last time at which the broker may have lost the lock
	wasDenied        bool      // another member may have the lock
}

// grant records that the broker granted a lock request that was sent at the given time.
func (l *lease) grant(asked time.Time) { l.grantedAt = asked }

// deny records that the broker refused the lock.
func (l *lease) deny() { l.wasDenied = true }

// markLockUncertain records that the connection to the broker was lost, so that the broker may have lost the
// lock.
func (l *lease) markUncertain(now time.Time) { l.lastDisconnectAt = now }

// isUncertain reports whether the member must request the lock again.
func (l *lease) isUncertain() bool { return !l.needsNoLock && !l.grantedAt.After(l.lastDisconnectAt) }

// isLost reports whether another member may have the queue: the broker refused the lock, or it was
// not renewed within its lifetime.
func (l *lease) isLost(now time.Time) bool {
	return l.wasDenied || !l.needsNoLock && now.Sub(l.grantedAt) >= lockTTL
}

// mayStartCall reports whether a message may be begun. The fence is well before the end of the lock's
// lifetime, so that there is time to finish the message.
func (l *lease) mayStartCall(now time.Time, fence time.Duration) bool {
	return l.needsNoLock || !l.wasDenied && !l.isUncertain() && now.Sub(l.grantedAt) < fence
}

// mayCommit reports whether this member may commit the offset of the queue.
func (l *lease) mayCommit(now time.Time) bool { return !l.isUncertain() && !l.isLost(now) }
