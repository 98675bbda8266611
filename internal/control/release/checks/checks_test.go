package checks

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// inRamp returns a release in the step of its ramp.
func inRamp(t *testing.T, status record.Status) *record.Record {
	t.Helper()
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\nramp: {steps: [50], hold: 20s}")
	if err != nil {
		t.Fatal(err)
	}
	rec := record.Begun(p, "", "")
	rec.State = record.State{Status: status, Deployed: true, At: slices.IndexFunc(p.Steps(), func(s plan.Step) bool { return s.Kind == plan.Share })}
	return rec
}

func TestFirstAcceptedInputDecides(t *testing.T) {
	worse := finding.List{{Kind: finding.Worse}}
	different := finding.List{{Kind: finding.Different}, {Kind: finding.Suspect, Name: "order 404"}}
	down := func(c sdk.Color) []fleet.Blocker {
		return []fleet.Blocker{{Kind: fleet.KindDown, Service: "order", Color: c}}
	}
	unreadable := verdict.Reading{Unreadable: errors.New("no answer")}
	for name, tt := range map[string]struct {
		status    record.Status
		isChanged bool
		fleet     Fleet
		want      record.Input
	}{
		"all is well":                     {record.Holding, false, Fleet{Verdict: finding.List{}}, ""},
		"an operator was faster":          {record.Holding, true, Fleet{Verdict: worse}, record.Reload},
		"a verdict comes before a fault":  {record.Holding, false, Fleet{Verdict: worse, Faults: down(sdk.Green)}, record.GateBad},
		"a verdict in a pause":            {record.Paused, false, Fleet{Verdict: worse}, record.GateBad},
		"a verdict after the abort":       {record.Aborted, false, Fleet{Verdict: worse}, ""},
		"a difference":                    {record.Holding, false, Fleet{Verdict: different}, record.Ask},
		"the old code is down":            {record.Holding, false, Fleet{Faults: down(sdk.Green)}, record.Fail},
		"the gate judges dead new code":   {record.Holding, false, Fleet{Faults: down(sdk.Blue)}, ""},
		"reports are briefly unreadable":  {record.Running, false, Fleet{Reading: unreadable, UnreadableFor: time.Minute}, ""},
		"reports are unreadable for long": {record.Running, false, Fleet{Reading: unreadable, UnreadableFor: clock.OutageTimeout}, record.Fail},
	} {
		rec := inRamp(t, tt.status)
		tt.fleet.Coverage.IsCompared = tt.fleet.Verdict != nil
		tt.fleet.Rules = &sdk.Channel{State: sdk.Active, Share: sdk.Both(1)}
		s := &Snapshot{Record: rec, Moment: rec.Moment(), Now: time.Unix(1e9, 0), IsChanged: tt.isChanged, Fleet: &tt.fleet}
		if tt.status == record.Running {
			s.Moment = response.Before
		}
		if got := Decide(s, new(Memory{}.For(rec))); got.Input != tt.want {
			t.Errorf("%s: got %+v, want the input %q", name, got, tt.want)
		}
	}
}

func TestMeasurementsStayWithinOneRelease(t *testing.T) {
	rec := inRamp(t, record.Running)
	m := Memory{}.For(rec)
	m.Response.Traffic = 40
	m.HasPublishFailed = true
	if got := m.For(rec); got.Response.Traffic != 40 || got.HasPublishFailed {
		t.Errorf("next state: got %+v, want the traffic alone", got)
	}
	rec.Began = time.Unix(1e9, 0)
	if got := m.For(rec).Response.Traffic; got != 0 {
		t.Errorf("next release: got the traffic %v, want none", got)
	}
}
