package response

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/plan"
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
