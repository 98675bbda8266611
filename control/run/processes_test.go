package run

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// manualPlan waits for an operator at a share of 50 %.
var manualPlan = strings.Replace(shopPlan, "ramp: {steps: [1, 50], hold: 1m}", "ramp: {steps: [50], manual: true}", 1)

// runFor runs the release for d, and calls f at the same time.
func (w *testCluster) runFor(d time.Duration, f func()) *Record {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), d)
	defer cancel()
	var running sync.WaitGroup
	running.Go(func() { _, _ = w.runner().Run(ctx, "checkout") })
	f()
	running.Wait()
	rec, err := w.runner().Get(w.t.Context(), "checkout")
	if err != nil {
		w.t.Fatal(err)
	}
	return rec
}

func (w *testCluster) promote() {
	w.t.Helper()
	if _, err := w.runner().Say(w.t.Context(), "checkout", Continue, ""); err != nil {
		w.t.Fatal(err)
	}
}

func TestProcessThatIsCutOffWhileTheReleaseWaitsIsExpected(t *testing.T) {
	inCluster(t, func(t *testing.T, w *testCluster) {
		until(t, w, manualPlan, Waiting)
		w.runFor(time.Minute, func() {
			w.backend.PutAgent(sdk.Report{Identity: sdk.Identity{Service: "order", Color: sdk.Green, Version: "v1", Host: "pod-3", Boot: "late"}})
			<-time.After(2 * trackInterval)
			w.backend.RemoveAgent("late")
		})
		w.promote()
		rec, _ := until(t, w, manualPlan, Failed) // another runner: it knows only the stored roster
		if rec.State.Status != Failed || !strings.Contains(rec.State.Why, "[late] missing") {
			t.Errorf("got %+v, want a step that fails because the process is missing", rec.State)
		}
	})
}
