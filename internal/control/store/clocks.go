package store

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/skew"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Agents returns the newest report of every process. Once the store has seen reports change, they have their
// [sdk.Report.ClockOffset].
func (s *Store) Agents(ctx context.Context) ([]sdk.Report, error) {
	if snapshot, isSnapshot := s.backend.(*snapshotBackend); isSnapshot { // it repeats an earlier read
		return snapshot.Agents(ctx)
	}
	began := time.Now()
	reports, err := s.backend.Agents(ctx)
	return s.state.reportClocks.Convert(began, reports), err
}

// ClockDifference returns [skew.Reports.Difference] for the reports that the store has read.
func (s *Store) ClockDifference() time.Duration { return s.state.reportClocks.Difference() }

// SeenHeartbeats returns what all readers of the store have seen of the heartbeats of runners.
func (s *Store) SeenHeartbeats() *skew.Heartbeats { return &s.state.heartbeats }
