package pullloop

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// An ordered message that fails on new code blocks its queue, and one failure does not show whether the code
// or the message is bad. So the member refers the message to the backup of the queue, a member with the old
// code: it commits the offset after the message to a queue that does not exist, and gives up the lock. The backup
// takes the lock, handles the message, removes that offset and gives the lock back. The order depends only on
// the lock.
const (
	referralQueueIDBase = 2 << 20 // added to the ID of the queue
	noReferral          = 0
	// retriesBeforeReferral spares a message that fails once the delay of a referral.
	retriesBeforeReferral = 2
)

// role says which messages of its queue a reader handles.
type role int

const (
	unassigned   role = iota
	soleReader        // all
	trialReader       // all that are not referred
	backupReader      // those that are referred
)

// roles returns the role of the member in each queue that concerns it.
func (a Allocation) roles() map[remoting.Queue]role {
	all, own := map[remoting.Queue]role{}, soleReader
	if a.HasBackup {
		own = trialReader
	}
	for _, q := range a.Backup {
		all[remoting.Queue{Topic: q.Topic, Broker: q.BrokerName, ID: q.QueueId}] = backupReader
	}
	for _, q := range a.Own {
		all[remoting.Queue{Topic: q.Topic, Broker: q.BrokerName, ID: q.QueueId}] = own
	}
	return all
}

func (x *queueReader) currentRole() role {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.role
}

// setRole changes the role of a running reader. A reader that becomes a backup, or stops being one, ends, and
// rebalanceLoop starts the next one.
func (x *queueReader) setRole(r role) {
	x.mu.Lock()
	continues := r != unassigned && (r == backupReader) == (x.role == backupReader)
	if continues {
		x.role = r
	}
	x.mu.Unlock()
	x.setAssigned(continues)
}

func (x *queueReader) referralQueue() remoting.Queue {
	q := x.queue
	q.ID += referralQueueIDBase
	return q
}

// awaitTurn blocks until the role of the reader lets it take the lock, or the queue must be given up.
func (x *queueReader) awaitTurn() {
	began := time.Now()
	for r := x.currentRole(); r != soleReader; r = x.currentRole() {
		end, _, err := x.cluster.QueryOffset(x.ctx, x.config.Group, x.referralQueue())
		if isReferred := err == nil && end > noReferral; isReferred == (r == backupReader) {
			return
		}
		// After one referral, the next one is likely to follow soon.
		if !pause.For(x.ctx, min(max(time.Since(began)/2, handlerWaitLimit), x.config.Timings.ReferralPollInterval)) {
			return
		}
	}
}

// refer passes a failed call on to the backup if it has had its attempts, and reports whether it did.
func (x *queueReader) refer(c *handlerCall, retries int) bool {
	if x.currentRole() != trialReader || retries < min(retriesBeforeReferral, x.config.MaxTries) {
		return false
	}
	return x.cluster.CommitOffset(x.ctx, x.config.Group, x.referralQueue(), c.lastOffset+1) == nil
}

// reportReferral reports a call of a backup whose first attempt has succeeded. If the backup needs further attempts,
// both versions have failed, and an outage is the likely cause.
func (x *queueReader) reportReferral(c *handlerCall, first Result) {
	if !first.Failed && first.Commit != Rollback && x.config.OnReferralHandled != nil && x.currentRole() == backupReader {
		x.config.OnReferralHandled(c.messageSnapshots[0].topic, c.messageSnapshots[0].id, len(c.messageSnapshots))
	}
}

// endReferral stops a backup that has handled the referred messages. No call may be running.
func (x *queueReader) endReferral() error {
	end, _, err := x.cluster.QueryOffset(x.ctx, x.config.Group, x.referralQueue())
	x.mu.Lock()
	done := x.progress.committableOffset()
	x.mu.Unlock()
	if err != nil || done < end {
		return err
	}
	defer x.stop()
	return x.cluster.CommitOffset(x.ctx, x.config.Group, x.referralQueue(), noReferral)
}
