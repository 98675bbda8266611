package release

import (
	"context"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// The runner dies in a step, and the time window closes. Another runner ends the step, and begins
// the next one only when the window opens again. A step that has not begun waits, too.
func TestStartedStepFinishesAfterTimeWindowCloses(t *testing.T) {
	tier.Slow(t)
	for name, tt := range map[string]struct {
		dies time.Duration  // after the end of the step before it
		say  []record.Input // after the end of the window
		want plan.Kind      // the step that waits for the next window
	}{
		"in the step":         {gates.TrafficReportDelay + 2*time.Second, nil, plan.DeployTo},
		"in the step, paused": {gates.TrafficReportDelay + 2*time.Second, []record.Input{record.Pause, record.Resume}, plan.DeployTo},
		"in its gates":        {gates.TrafficReportDelay / 2, nil, plan.Close},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				ctx, kill := context.WithCancel(t.Context())
				defer kill()
				r := w.newRunner(WithObserver(func(c record.Change) {
					if c.Step == "share blue=1 green=3" {
						time.AfterFunc(tt.dies, kill)
					}
				}))
				if _, err := r.Begin(t.Context(), shopPlan+`caps: {windows: [{from: "00:00", to: "00:10"}, {from: "01:00", to: "02:00"}]}`); err != nil {
					t.Fatal(err)
				}
				_, _ = r.Run(ctx, "checkout")
				<-time.After(20 * time.Minute)
				for _, in := range tt.say {
					if _, err := w.newRunner().Submit(t.Context(), "checkout", in, ""); err != nil {
						t.Fatal(err)
					}
				}
				late, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
				defer cancel()
				_, _ = w.newRunner().Run(late, "checkout")
				rec, err := w.newRunner().Get(t.Context(), "checkout")
				if err != nil || rec.Step().Kind != tt.want || rec.State.Status != record.Running || w.formatDeployLog() != "" {
					t.Errorf("%v, outside of the window the release is %s at %s, deployed %q", err, rec.State.Status, rec.Step(), w.formatDeployLog())
				}
				next, cancel := context.WithTimeout(t.Context(), 2*time.Hour)
				defer cancel()
				if _, err := w.newRunner().Run(next, "checkout"); err != nil {
					t.Fatal(err)
				}
				w.checkCompleted(name)
			})
		})
	}
}
