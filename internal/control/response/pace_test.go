package response

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The traffic at the first deployment selects the steps, and may have grown when the ramp begins.
func TestDoublingBeginsNearItsStartRate(t *testing.T) {
	p := &plan.Plan{First: sdk.Blue}
	p.Ramp.Steps, p.Ramp.StartRate = plan.Doubling(), 1
	for before := 10.0; before <= 120; before++ {
		step := Pace{Plan: p, Traffic: before}.FirstStep()
		for now := before; now <= 2*before; now++ {
			share := append(Pace{Plan: p, Traffic: now}.rampStart(step), step)[0]
			if rate := now * ramp.PartOf(share, sdk.Blue); rate < 0.89 || rate > 1.81 {
				t.Fatalf("%v and then %v requests a second: the new code gets %.2f, want 0.9 to 1.8", before, now, rate)
			}
		}
	}
}

func drawPlan(t *rapid.T) *plan.Plan {
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\nramp: " + rapid.SampledFrom([]string{
		"{startRate: 1, steps: doubling, hold: auto}", "{steps: [5, 50], hold: 20s}", "{steps: [50], hold: 5s}", "{}",
	}).Draw(t, "ramp"))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestAddedHoldsAreNoLongerThanThoseOfTheRamp(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		p := Pace{drawPlan(t), float64(rapid.IntRange(0, 1e6).Draw(t, "traffic"))}
		most := max(p.Plan.Ramp.Hold, p.Plan.Ramp.MaxHold)
		if p.Traffic == 0 {
			most = 0
		}
		for _, step := range p.Plan.Steps() {
			longest, shares := max(p.Before(step), p.After(step)), p.Approach(step, p.FirstStep())
			if hold, _ := p.ApproachHold(step); len(shares) > 0 {
				longest = max(longest, hold)
			}
			if longest > most {
				t.Fatalf("%s: got a hold of %s, want at most %s", step, longest, most)
			}
			if EndsBalance(step) && len(shares) > 0 && ramp.PartOf(shares[0], sdk.Green)*p.Traffic > max(secondStartRate+1e-6, p.Traffic/9999) {
				t.Fatalf("green begins with %v", shares[0])
			}
		}
	})
}

func TestQuietRampKeepsItsLastStepAndItsHold(t *testing.T) {
	p := Pace{Plan: &plan.Plan{First: sdk.Blue}, Traffic: 0.1}
	p.Plan.Ramp.Steps, p.Plan.Ramp.StartRate = plan.Doubling(), 1
	step := plan.Step{Phase: plan.Ramping, Kind: plan.Share, Share: p.FirstStep(), Hold: time.Hour, MaxHold: time.Hour}
	if hold, _ := p.ApproachHold(step); p.Skips(step) || hold != time.Hour {
		t.Errorf("%s: got a hold of %v, and skipped: %t", step, hold, p.Skips(step))
	}
}

func TestDoublingSkipsTwoPercentOnlyAfterAnAutomaticHoldAtOnePercent(t *testing.T) {
	for _, tt := range []struct {
		ramp    string
		traffic float64
		want    string
	}{
		{"{startRate: 1, steps: doubling, hold: auto}", 2000, "1% 4% 8% 16% 32% 64%"},
		{"{startRate: 1, steps: doubling, hold: auto}", 50, "2% 4% 8% 16% 32% 64%"},
		{"{startRate: 1, steps: doubling, hold: auto}", 20, "8% 16% 32% 64%"},
		{"{startRate: 1, steps: doubling, hold: auto}", 0, "1% 2% 4% 8% 16% 32% 64%"},
		{"{startRate: 1, steps: doubling, hold: 2m}", 2000, "1% 2% 4% 8% 16% 32% 64%"},
		{"{startRate: 1, steps: doubling, hold: auto, manual: true}", 2000, "1% 2% 4% 8% 16% 32% 64%"},
		{"{steps: [1, 2, 50], hold: auto}", 2000, "1% 2% 50%"},
	} {
		p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\nramp: " + tt.ramp)
		if err != nil {
			t.Fatal(err)
		}
		var shares []string
		for _, step := range p.Steps() {
			if step.Phase == plan.Ramping && step.Kind == plan.Share && !(Pace{p, tt.traffic}).Skips(step) {
				shares = append(shares, ramp.Percent(step.Share, sdk.Blue))
			}
		}
		if got := strings.Join(shares, " "); got != tt.want {
			t.Errorf("%s at %v requests a second: got %s, want %s", tt.ramp, tt.traffic, got, tt.want)
		}
	}
}
