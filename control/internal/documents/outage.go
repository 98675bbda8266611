package documents

import (
	"sync"
	"time"
)

// ReconnectTime is how long processes may need to report again after they have lost the backend.
const ReconnectTime = 45 * time.Second

// outageLog records when the backend was unavailable. An outage lasts until [ReconnectTime] after its
// last failed request, because the reports are incomplete until then.
type outageLog struct {
	mu                             sync.Mutex
	earlierDuration                time.Duration // length of all outages before the last one
	lastOutageStart, lastOutageEnd time.Time     // of the last one
}

// RecordOutage records a request that the backend has not answered. A backend that has never
// answered has no outage: its address may be wrong.
func (s *SharedState) RecordOutage() {
	if !s.hasBackendResponded.Load() {
		return
	}
	o, now := &s.outages, time.Now()
	o.mu.Lock()
	defer o.mu.Unlock()
	if now.After(o.lastOutageEnd) {
		o.earlierDuration, o.lastOutageStart = o.earlierDuration+o.lastOutageEnd.Sub(o.lastOutageStart), now
	}
	o.lastOutageEnd = now.Add(ReconnectTime)
}

// TotalOutageTime returns the length of all outages so far, and whether one lasts now.
func (s *SharedState) TotalOutageTime() (total time.Duration, isOngoing bool) {
	o, now := &s.outages, time.Now()
	o.mu.Lock()
	defer o.mu.Unlock()
	if now.Before(o.lastOutageEnd) {
		return o.earlierDuration + now.Sub(o.lastOutageStart), true
	}
	return o.earlierDuration + o.lastOutageEnd.Sub(o.lastOutageStart), false
}

// StartStopwatch returns a function that measures the time from now on without outages. It leaves out at
// most one outage of the length RetryTimeout.
func (c Client) StartStopwatch() (elapsed func() time.Duration) {
	began := time.Now()
	before, _ := c.State.TotalOutageTime()
	return func() time.Duration {
		total, _ := c.State.TotalOutageTime()
		return max(0, time.Since(began)-min(total-before, c.RetryTimeout+ReconnectTime))
	}
}
