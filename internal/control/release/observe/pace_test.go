package observe

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestGateLearnsWhatAStepWaitsFor(t *testing.T) {
	const firstShare, lastDrain = "share blue=1 green=9", "close green"
	for name, tt := range map[string]struct {
		hold, step           string
		moment               response.Moment
		held                 time.Duration
		nextPart             float64
		judgesQuiet, mayWait bool
	}{
		"in the ramp":       {"auto", firstShare, response.Holding, 0, 0.5, false, false},
		"before the drain":  {"auto", lastDrain, response.Before, time.Minute, 0, true, true},
		"at the limit":      {"auto", lastDrain, response.Before, plan.AutoMaxHold, 0, true, false},
		"after the drain":   {"auto", lastDrain, response.After, 0, 0, true, false},
		"with a fixed hold": {"1m", lastDrain, response.Before, time.Minute, 0, false, false},
	} {
		p, err := plan.Parse("{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x}, ramp: {steps: [10, 50], hold: " + tt.hold + "}}")
		if err != nil {
			t.Fatal(err)
		}
		o := Observer{record: record.Begun(p, "", ""), moment: tt.moment, publishedAt: time.Now().Add(-tt.held)}
		o.record.State.At = slices.IndexFunc(p.Steps(), func(s plan.Step) bool { return s.String() == tt.step })
		if got := o.pace(monitor.State{}); got.NextPart != tt.nextPart || got.JudgesQuiet != tt.judgesQuiet || got.MayWait != tt.mayWait {
			t.Errorf("%s: got %+v, want %+v", name, got, tt)
		}
	}
}

func TestGateLearnsTheShareAfterASkippedStep(t *testing.T) {
	p, err := plan.Parse("{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x}, ramp: {startRate: 1, steps: doubling, hold: auto}}")
	if err != nil {
		t.Fatal(err)
	}
	rec := record.Begun(p, "", "")
	rec.State.At = slices.IndexFunc(p.Steps(), func(s plan.Step) bool { return s.String() == "share blue=1 green=99" })
	var watch monitor.State
	watch.RampTraffic = 2000
	rec, err = rec.After(rec.AddVerdict(record.Change{Input: record.Shift}, watch, verdict.Answer{}), &sdk.Channel{}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	o := Observer{record: rec, moment: response.Holding}
	if got := o.nextPart(watch); got != 0.04 {
		t.Errorf("got the part %v after 1 %%, want 0.04", got)
	}
}
