package stories

import (
	"fmt"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// The test measures the table in docs/performance.md.
func TestPlanAgainstRollingRelease(t *testing.T) {
	if !soak.On() {
		t.Skip("set BLUEGREEN_SOAK=1: it takes minutes")
	}
	for _, layers := range []int{3, 6} {
		for _, ramp := range []string{"short", "production"} {
			t.Run(fmt.Sprint(layers, " layers, ", ramp), func(t *testing.T) {
				s := parse(t, "processes=1 unattended=true ramp="+ramp)
				s.Rate, s.Chain = 20, world.Chain{Layers: layers, StartTime: 30 * time.Second}
				r := tell(t, s, 1)
				byPlan, rampTime := timeOfRelease(t, r, layers), (r.Moments["drain-green"] - r.Moments["share-blue"]).Round(time.Second)
				roll := func(watch time.Duration) time.Duration {
					s.Chain.IsRolling, s.Chain.Watch = true, watch
					return timeOfRelease(t, world.Run(t, runCommand, s, 1), layers) // it mixes versions, so the judge objects
				}
				rolling := roll(rampTime)
				t.Logf("the ramp takes %v: by plan %v, rolling %v, rolling without watching %v", rampTime, byPlan, rolling, roll(0))
				if byPlan >= rolling {
					t.Error("want the plan to be quicker than the rolling release")
				}
			})
		}
	}
}

func timeOfRelease(t *testing.T, r world.Result, layers int) time.Duration {
	t.Helper()
	took, isCompleted := r.Moments["completed"]
	if !isCompleted || r.Work["call"] < layers*(r.Requests-r.Failed) {
		t.Fatalf("got %+v and %v in %d requests, want a completed release with calls in all layers", r.Record.State, r.Work, r.Requests)
	}
	return took.Round(time.Second)
}
