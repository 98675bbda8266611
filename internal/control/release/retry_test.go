package release

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestRetryContinuesAfterALiftedEmergencyStop(t *testing.T) {
	for _, lastStep := range []string{"share blue=1 green=0", "accept blue", "share blue=1 green=1"} {
		t.Run(lastStep, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.runUntilStep(quickPlan, lastStep, record.Running)
				if _, err := w.newStore().Zero(t.Context(), "checkout", sdk.Blue, "an alert"); err != nil {
					t.Fatal(err)
				}
				w.runExpectingStatus(record.Failed)
				if _, err := w.newStore().With(store.WithNote("false alarm")).Lift(t.Context(), "checkout"); err != nil {
					t.Fatal(err)
				}
				w.submitAndRun(record.Retry, record.Completed)
			})
		})
	}
}
