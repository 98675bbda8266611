package progress

import "time"

const (
	// queueMemory is how long a queue without calls, and a pause, are remembered. It exceeds the longest delay
	// between two attempts of an ordered message.
	queueMemory = time.Minute
	// waitPeriod is the time in which the longest wait of the messages is taken.
	waitPeriod = 5 * time.Second
)

// queue is the state of one queue. Calls only count; samples add the times.
type queue struct {
	isOrdered bool
	running   int
	isBlocked bool // the first message has failed, and all others wait for its retry
	// What has happened since the last sample.
	hasBegun, hasMoved bool

	activeAt   time.Time     // of the last sample with a call
	retryDelay time.Duration // between the last two such samples
	stallFrom  time.Time     // zero: the queue has no work
	pause      longestPause
	wait       longestWait
}

func (q *queue) begin(isRetry bool) {
	q.running++
	q.hasBegun = true
	if q.isBlocked && !isRetry { // the message has become a dead letter, or another process has had the queue
		q.isBlocked = false
		q.stallFrom = time.Time{}
	}
}

func (q *queue) end(hasSucceeded bool, wait time.Duration) {
	q.running--
	q.isBlocked = q.isOrdered && !hasSucceeded
	if !q.isBlocked {
		q.hasMoved = true
		q.wait.open = max(q.wait.open, wait)
	}
}

func (q *queue) sample(now time.Time) {
	if q.hasMoved {
		q.pause.add(now, q.stallTime())
		q.stallFrom = time.Time{}
	}
	if q.hasBegun || q.running > 0 {
		q.retryDelay = min(now.Sub(q.activeAt), queueMemory)
		q.activeAt = now
	}
	if q.stallFrom.IsZero() && (q.running > 0 || q.isBlocked) {
		q.stallFrom = now
	}
	q.hasBegun, q.hasMoved = false, false
	q.wait.sample(now, q.running > 0)
}

// stallTime returns how long calls have shown that the queue does not move.
func (q *queue) stallTime() time.Duration {
	if q.stallFrom.IsZero() {
		return 0
	}
	return q.activeAt.Sub(q.stallFrom)
}

func (q *queue) describe(now time.Time) Topic {
	t := Topic{Wait: toSeconds(q.wait.last), Pause: toSeconds(q.pause.at(now))}
	hasLeft := now.Sub(q.activeAt) > 2*q.retryDelay+minStall // the retries have ended, so another process has the queue
	if q.stallTime() < minStall || hasLeft {
		return t
	}
	t.Stalled = 1
	t.StalledFor = toSeconds(q.stallTime())
	t.NewestStall = t.StalledFor
	if q.isBlocked {
		t.Blocked = 1
	}
	return t
}

// longestPause remembers the longest stall that has ended, for queueMemory.
type longestPause struct {
	length  time.Duration
	endedAt time.Time
}

func (p *longestPause) add(now time.Time, length time.Duration) {
	if length >= p.at(now) {
		p.length, p.endedAt = length, now
	}
}

func (p *longestPause) at(now time.Time) time.Duration {
	if now.Sub(p.endedAt) > queueMemory {
		return 0
	}
	return p.length
}

// longestWait has the longest wait of the finished messages, in the open waitPeriod and in the last one.
type longestWait struct {
	open, last time.Duration
	openedAt   time.Time
}

func (w *longestWait) sample(now time.Time, isBusy bool) {
	if now.Sub(w.openedAt) >= waitPeriod && (w.open > 0 || !isBusy) {
		*w = longestWait{last: w.open, openedAt: now}
	}
}
