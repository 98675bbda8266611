package tracing

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// peerReader is a source of rules that also has the reports of the processes.
type peerReader interface {
	Peers(ctx context.Context, service string) ([]sdk.Report, error)
}

const (
	peerReadTimeout = 3 * time.Second

	// An answer is valid for longer in a large service, so that the reads of all its processes grow linearly.
	minPeerReadInterval = 3 * time.Second
	peerReadPerProcess  = 200 * time.Millisecond
)

// otherColorState remembers whether the other colour of this service has any process. Its method may be called
// concurrently.
type otherColorState struct {
	lock       iolock.Lock
	wasDown    bool
	validUntil time.Time
}

// isDown reports whether callers use the colour of this process because the other one has no process. It may read the
// reports of the service. If they are unknown, it repeats its last answer.
func (s *otherColorState) isDown(client *sdk.Client) bool {
	self := client.Identity()
	ch, other := client.Rules().ActiveChannel(self.Service), self.Color.Other()
	reader, hasReports := client.Source().(peerReader)
	if !hasReports || ch == nil || ch.WhenEmpty == sdk.Fail || !ch.HasOn(self.Service, other) {
		return false
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	if time.Now().Before(s.validUntil) {
		return s.wasDown
	}
	ctx, cancel := context.WithTimeout(context.Background(), peerReadTimeout)
	defer cancel()
	reports, err := reader.Peers(ctx, self.Service)
	s.validUntil = time.Now().Add(max(minPeerReadInterval, time.Duration(len(reports))*peerReadPerProcess))
	// A list without this process comes from a Nacos that has just restarted.
	if err == nil && slices.ContainsFunc(reports, func(r sdk.Report) bool { return r.Identity.Boot == self.Boot }) {
		s.wasDown = !slices.ContainsFunc(reports, func(r sdk.Report) bool { return r.Identity.Color == other && !r.Leaving })
	}
	return s.wasDown
}
