package run

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
)

func TestSuggestedOperatorActionFitsState(t *testing.T) {
	for _, tt := range []struct {
		phase  plan.Phase
		status Status
		want   string
	}{
		{plan.Deploying, Running, ""},
		{plan.Verifying, Holding, `if the new code is bad, run "bluegreen abort checkout" now`},
		{plan.Deploying, Waiting, `deploy to blue by hand, then run "bluegreen promote checkout" to continue, or "bluegreen abort checkout" to return to the old code, or "bluegreen rollback checkout" to deploy the old code again`},
		{plan.Verifying, Waiting, `check the services, then run "bluegreen promote checkout" to continue, or "bluegreen abort checkout" to return to the old code, or "bluegreen rollback checkout" to deploy the old code again`},
		{plan.Redeploying, Failed, `find the cause, then run "bluegreen retry checkout" to try again, or "bluegreen abort checkout" to return to the old code, or "bluegreen rollback checkout" to deploy the old code again`},
	} {
		rec := beginRelease(t, "")
		rec.plan.Deploy = plan.Deploy{Manual: true}
		rec.plan.Verify.Hold = time.Minute
		rec.machine = New(rec.plan)
		for rec.Step().Phase != tt.phase {
			rec.State.At++
		}
		rec.State.Status = tt.status
		rec.Log = []Change{{Revision: 1, Status: tt.status}, {Revision: 2, Status: tt.status}}
		if got, inputs := suggestOperatorAction(rec, Change{Revision: 2, Input: Done, Status: tt.status, IsLastChanceToAbort: rec.IsLastChanceToAbort()}, (*Record).Legal); got != tt.want || len(inputs) != strings.Count(got, "bluegreen ") {
			t.Errorf("%s, %s: got %s, %q\nwant %s", tt.phase, tt.status, got, inputs, tt.want)
		}
		if got, _ := suggestOperatorAction(rec, rec.Log[0], (*Record).Legal); got != "" {
			t.Errorf("%s, %s: got %s for an older change", tt.phase, tt.status, got)
		}
	}
}
