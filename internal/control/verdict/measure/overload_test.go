package measure

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// failPartly lets a part of each colour's requests fail for 40 s, and reports whether lasting harm was found.
func (r *release) failPartly(parts sdk.PerColor[float64]) (isHarm bool) {
	f := r.fleet
	for range 40 {
		f.SimulateSecond(40, func(c sdk.Color, seed uint32) {
			f.RandomProcess("order", c).Count(outcome.Call, "Place", c, seed, f.Rand.Float64() < parts.Of(c), time.Millisecond)
		})
		var in response.Input
		r.seen.Counts = baseline.Read(f.Channel, f.Reports(), f.Now)
		r.memory, in = Measure(r.memory, r.decided, r.seen, f.Now)
		isHarm = isHarm || in.Findings.First(finding.LeadingHarm).IsCertain()
	}
	return isHarm
}

func TestLoadTestTellsAnOverloadFromStandingFailures(t *testing.T) {
	for name, tt := range map[string]struct {
		phase              response.Phase
		blue, green, later float64
		want               bool
	}{
		"an overload grows":        {response.FirstDrain, 0.3, 0.3, 0.54, true},
		"the same after the drain": {response.FirstDeployment, 0.3, 0.3, 0.54, false},
		"a seventh always fails":   {response.FirstDrain, 0.14, 0.14, 0.14, false},
		"green has always failed":  {response.FirstDrain, 0, 0.35, 0.35, false},
		"few failures double":      {response.FirstDrain, 0.04, 0.04, 0.08, false},
	} {
		r := newRelease(t, response.FirstDrain)
		r.failPartly(sdk.PerColor[float64]{Blue: tt.blue, Green: tt.green})
		r.fleet.SetBlueShare(0)
		r.seen.Phase, r.seen.Share = tt.phase, r.fleet.Channel.Share
		if got := r.failPartly(sdk.Both(tt.later)); got != tt.want {
			t.Errorf("%s: got harm = %t, want %t", name, got, tt.want)
		}
	}
}

func TestLateReportsCompleteTheBaseline(t *testing.T) {
	r := newRelease(t, response.FirstDrain)
	order := baseline.Subject{Service: "order", Of: "requests"}
	r.memory.Baseline = baseline.Sample{{Subject: order, Ended: 100, Failed: 2}} // from an early report
	r.seen.Share = sdk.PerColor[int]{Blue: 2, Green: 3}
	r.serve(20, sdk.Green)
	if got := r.memory.Baseline.Of(order); got.Ended < 500 || got.Failed > 0 {
		t.Errorf("got %d failures of %d, want the good requests before the drain, and no later ones", got.Failed, got.Ended)
	}
}
