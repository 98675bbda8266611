package store

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestDeploymentContinuesAfterScaleIn(t *testing.T) {
	for name, tt := range map[string]struct {
		back     int // of four processes
		replicas map[string]int
		blocker  string
	}{
		"half are back":        {back: 2},
		"fewer than half":      {back: 1, blocker: "only 1 of the 4 drained processes"},
		"a number is required": {back: 3, replicas: map[string]int{"order/blue": 4}, blocker: "3 of 4 processes"},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startDrainedShop()
				for boot, c := range w.Clients {
					if id := c.Identity(); id.Color == sdk.Blue && id.Service == "order" {
						w.Stop(boot)
					}
				}
				for range tt.back {
					w.start("order", sdk.Blue, "v2")
				}
				began := time.Now()
				_, err := w.store.With(WithTimeout(3*time.Minute), WithReplicas(tt.replicas)).WaitDeployed(w.ctx, "checkout", sdk.Blue, Deployment{Services: []string{"order"}})
				if tt.blocker != "" {
					_ = mustFail[*WaitError](t, err, tt.blocker)
				} else if took := time.Since(began); err != nil || took < 90*time.Second {
					t.Errorf("got %v after %s, want success after 90 s", err, took)
				}
			})
		})
	}
}

func TestBatchesContinueAfterScaleIn(t *testing.T) {
	for name, starts := range map[string]bool{"the new code starts": true, "it never starts": false} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startDrainedShop()
				n := Restart{Services: []string{"order"}}
				next := func(limit time.Duration) (err error) {
					n.After, err = w.store.With(WithTimeout(limit)).NextBatch(w.ctx, "checkout", sdk.Blue, n)
					return err
				}
				if err := next(0); err != nil {
					t.Fatal(err)
				}
				w.Stop(n.After.Processes[0].Boot)
				if err := next(3 * time.Minute); err != nil {
					t.Fatal(err)
				}
				if !starts {
					w.Stop(n.After.Processes[0].Boot)
					_ = mustFail[*WaitError](t, next(3*time.Minute), "order/blue short 2 of 4")
					return
				}
				w.deploy(n.After, "v2")
				if err := next(0); err != nil || len(n.After.Processes) != 2 {
					t.Errorf("got %v, %+v; want the last two processes without another wait", err, n.After)
				}
			})
		})
	}
}
