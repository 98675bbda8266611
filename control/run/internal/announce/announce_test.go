package announce

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run/internal/record"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestChangesCauseEvents(t *testing.T) {
	tests := []struct {
		in   record.Input
		then record.Status
		want string
	}{
		{record.Begin, record.Running, "begun step-begun"},
		{record.Done, record.Running, "step-ended step-begun"},
		{record.Done, record.Holding, "step-ended"},
		{record.Done, record.Waiting, "step-ended needs-person"},
		{record.Done, record.Completed, "step-ended finished"},
		{record.Done, record.Aborted, "aborted needs-person"},
		{record.Elapsed, record.Running, "step-begun"},
		{record.Elapsed, record.Waiting, "needs-person"},
		{record.Continue, record.Running, "step-begun"},
		{record.Fail, record.Failed, "step-failed needs-person"},
		{record.Fail, record.Aborting, "step-failed needs-person"},
		{record.Rollback, record.Running, "aborting step-begun"},
		{record.Rollback, record.Aborting, "aborting"},
		{record.GateBad, record.Aborting, "gate-failed aborting"},
		{record.GateBad, record.Failed, "gate-failed needs-person"},
		{record.Abort, record.Aborting, "aborting"},
		{record.Retry, record.Running, "step-begun"},
		{record.GiveUp, record.Running, "step-begun"},
		{record.Pause, record.Paused, ""},
		{record.Resume, record.Running, ""},
		{record.Resume, record.Waiting, ""},
		{record.Done, record.GivenUp, "step-ended finished"},
	}
	for _, tt := range tests {
		var got []string
		for _, e := range eventsForChange(record.Change{Input: tt.in, Status: tt.then}) {
			got = append(got, string(e))
		}
		if text := strings.Join(got, " "); text != tt.want {
			t.Errorf("%s to %s: got %q, want %q", tt.in, tt.then, text, tt.want)
		}
	}
}

func TestSuggestedOperatorActionFitsState(t *testing.T) {
	legal := func(rec *record.Record) []record.Input { return record.Possible(rec, nil) }
	for _, tt := range []struct {
		phase  plan.Phase
		status record.Status
		want   string
	}{
		{plan.Deploying, record.Running, ""},
		{plan.Verifying, record.Holding, `if the new code is bad, run "bluegreen abort checkout" now`},
		{plan.Deploying, record.Waiting, `deploy to blue by hand, then run "bluegreen promote checkout" to continue, or "bluegreen abort checkout" to return to the old code, or "bluegreen rollback checkout" to deploy the old code again`},
		{plan.Verifying, record.Waiting, `check the services, then run "bluegreen promote checkout" to continue, or "bluegreen abort checkout" to return to the old code, or "bluegreen rollback checkout" to deploy the old code again`},
		{plan.Redeploying, record.Failed, `find the cause, then run "bluegreen retry checkout" to try again, or "bluegreen abort checkout" to return to the old code, or "bluegreen rollback checkout" to deploy the old code again`},
	} {
		rec := record.Begun(&plan.Plan{Channel: "checkout", First: sdk.Blue, Deploy: plan.Deploy{Manual: true}, Verify: plan.Verify{Hold: time.Minute}}, "", "")
		for rec.Step().Phase != tt.phase {
			rec.State.At++
		}
		rec.State.Status = tt.status
		rec.Log = []record.Change{{Revision: 1, Status: tt.status}, {Revision: 2, Status: tt.status}}
		if got, inputs := suggestOperatorAction(rec, record.Change{Revision: 2, Input: record.Done, Status: tt.status, IsLastChanceToAbort: rec.IsLastChanceToAbort()}, legal); got != tt.want || len(inputs) != strings.Count(got, "bluegreen ") {
			t.Errorf("%s, %s: got %s, %q\nwant %s", tt.phase, tt.status, got, inputs, tt.want)
		}
		if got, _ := suggestOperatorAction(rec, rec.Log[0], legal); got != "" {
			t.Errorf("%s, %s: got %s for an older change", tt.phase, tt.status, got)
		}
	}
}
