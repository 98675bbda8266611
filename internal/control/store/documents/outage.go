package documents

import (
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
)

// outageLog records when the backend was unavailable. An outage lasts until [fleet.ReconnectTime] after its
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
	o.lastOutageEnd = now.Add(fleet.ReconnectTime)
}

// OutageEnd returns the end of the last outage. It is in the future while that outage lasts.
func (s *SharedState) OutageEnd() time.Time {
	s.outages.mu.Lock()
	defer s.outages.mu.Unlock()
	return s.outages.lastOutageEnd
}

// total returns the length of all outages so far.
func (o *outageLog) total() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.earlierDuration + min(time.Since(o.lastOutageStart), o.lastOutageEnd.Sub(o.lastOutageStart))
}

// StartStopwatch returns a function that measures the time from now on without outages. It leaves out at
// most one outage of the length RetryTimeout.
func (c Client) StartStopwatch() (elapsed func() time.Duration) {
	began := time.Now()
	before := c.State.outages.total()
	return func() time.Duration {
		return max(0, time.Since(began)-min(c.State.outages.total()-before, c.RetryTimeout+fleet.ReconnectTime))
	}
}
