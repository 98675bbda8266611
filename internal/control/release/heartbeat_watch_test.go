package release

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// writeSlowHeartbeat simulates a runner of release r1 whose clock is two minutes behind.
func (w *testCluster) writeSlowHeartbeat() {
	w.editHeartbeats(func(d *lease.List) {
		d.Release, d.Runners = "r1", []lease.Heartbeat{{ID: "slow", By: "ann", At: time.Now().Add(-2 * time.Minute)}}
	})
}

func TestReplaceWatchesAHeartbeatThatLooksOld(t *testing.T) {
	const abortTime = 5 * time.Second
	for name, tt := range map[string]struct {
		isAlive bool
		replace func(*Runner, context.Context, string, string) (*record.Record, error)
		wantErr error
		maxWait time.Duration
	}{
		"living runner": {true, (*Runner).Replace, record.ErrRuns, lease.HeartbeatInterval + time.Second},
		"dead runner":   {false, (*Runner).Replace, nil, heartbeatWatchTime + abortTime},
		"revert":        {false, (*Runner).Revert, nil, abortTime},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.runUntilStep(shopPlan, "share blue=1 green=99", record.Holding)
				w.writeSlowHeartbeat()
				ctx, stop := context.WithCancel(t.Context())
				var beating sync.WaitGroup
				defer beating.Wait()
				defer stop()
				beating.Go(func() {
					for tt.isAlive && pause.For(ctx, lease.HeartbeatInterval) {
						w.writeSlowHeartbeat()
					}
				})
				began := time.Now()
				_, err := tt.replace(w.newRunner(), ctx, withReleaseName(shopPlan, "r2"), "")
				if took := time.Since(began); !errors.Is(err, tt.wantErr) || took > tt.maxWait {
					t.Errorf("got %v after %v, want %v within %v", err, took, tt.wantErr, tt.maxWait)
				}
			})
		})
	}
}
