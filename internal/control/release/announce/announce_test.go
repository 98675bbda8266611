package announce

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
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
	for _, tt := range []struct {
		phase  plan.Phase
		status record.Status
		want   string
	}{
		{plan.Deploying, record.Running, ""},
		{plan.Verifying, record.Holding, `if the new code is bad, run "bluegreen abort checkout" now`},
		{plan.Deploying, record.Waiting, "bluegreen promote checkout (first deploy the new code to blue yourself); other commands: pause, abort, rollback"},
		{plan.Verifying, record.Waiting, "bluegreen promote checkout (the plan asks you to check the services first); other commands: pause, abort, rollback"},
		{plan.Redeploying, record.Failed, "bluegreen retry checkout (first remove the cause; the release continues with the failed step); other commands: abort, rollback"},
	} {
		rec := record.Begun(&plan.Plan{Channel: "checkout", First: sdk.Blue, Deploy: plan.Deploy{Manual: true}, Verify: plan.Verify{Hold: time.Minute}}, "", "")
		for rec.Step().Phase != tt.phase {
			rec.State.At++
		}
		rec.State.Status = tt.status
		rec.Log = []record.Change{{Revision: 1, Status: tt.status}, {Revision: 2, Status: tt.status}}
		var older, last notify.Message
		addTimeline(&older, rec, rec.Log[0], timeline.Of(rec, timeline.Input{}))
		addTimeline(&last, rec, rec.Log[1], timeline.Of(rec, timeline.Input{}))
		named := regexp.MustCompile(`promote|pause|retry|abort|rollback`).FindAllString(tt.want, -1)
		if last.Next != tt.want || last.Commands != strings.Join(named, " ") || !strings.HasPrefix(last.Progress, "step ") {
			t.Errorf("%s, %s: got %+v\nwant %s", tt.phase, tt.status, last, tt.want)
		}
		if older.Next != "" {
			t.Errorf("%s, %s: got %s for an older change", tt.phase, tt.status, older.Next)
		}
	}
}

func TestPeopleHearOfAFaultThatOutlastsAnExtension(t *testing.T) {
	for cause, want := range map[response.Cause][]plan.Event{"": nil, response.Unknown: {plan.NeedsPerson}} {
		c := record.Change{Input: record.Shift, Status: record.Running, Event: response.Event{Kind: response.Extended, Cause: cause}}
		if got := eventsForChange(c); !slices.Equal(got, want) {
			t.Errorf("cause %q: got %v, want %v", cause, got, want)
		}
	}
}
