package release

import (
	"math/rand/v2"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestGateAsksAboutOnlyFailuresBeforeTheAcceptance(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		refunds := 0
		w.startTrafficByProcess(func(id sdk.Identity, r *rand.Rand) bool {
			if id.Version == "v2" && refunds < 2 {
				refunds++
				refund := outcome.Request{Color: outcome.Color(id.Color), Name: "Refund", Seed: r.Uint32(), HasFailed: true}
				w.clients["payment/blue"].Process().Outcomes.Channel("checkout").CountRequest(&refund)
			}
			return false
		})
		rec, _ := runUntilStatus(t, w, healthPlan+"ramp: {steps: [50], hold: 2m}\nverify: {manual: true}\n", record.Waiting)
		wantText(t, rec.State.Why, "payment Refund: 2 of 2 calls failed")
		if !rec.State.IsAsking || rec.Step().Kind != plan.Promote {
			t.Errorf("got %+v in the step %s, want a question before the acceptance", rec.State, rec.Step())
		}
	})
}
