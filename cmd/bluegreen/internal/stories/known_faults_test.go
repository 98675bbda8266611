package stories

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// knownFaults has the stories in which the product still breaks a promise. When a fault is mended, its story moves
// to [namedStories].
var knownFaults = []struct {
	name, story string
	promise     string                  // the only one that may break
	missesAim   func(world.Result) bool // replaces promise for an aim that the judge does not know
	seed        uint64                  // with which the story has shown the fault
	shows       func(*testing.T) bool   // replaces story for a fault of the stories themselves
	fault       string
	isSlow      bool // only make soak has the time to show it
}{
	{
		name: "slow release", story: "services=1 rate=40 errors=0.1 ramp=production unattended=true", seed: 2,
		missesAim: func(r world.Result) bool { return timeUntilEnd(r) > 8*time.Minute },
		fault:     "almost half of the releases of good code take longer than the aim of 8 minutes",
	},
	{
		name: "slow witness", story: "services=1 processes=1 rate=50 unattended=true old:slow@start database:15/3m@deploy-green", seed: 2,
		promise: "a move of the runner did harm",
		fault:   "slow old code keeps the first share of a witness for over 30 s",
	},
	{
		name: "half of 70 percent", story: "services=1 processes=1 rate=10 capacity=7 errors=0.1 ramp=production unattended=true", seed: 2,
		promise: "a half that is too small kept its load",
		fault:   "with few requests, the load test can miss a half that carries 70 % of them",
	},
	{
		name: "small half that already fails", story: "processes=1 rate=10 capacity=7 errors=14 unattended=true", seed: 1,
		promise: "a half that is too small kept its load",
		fault:   "a service that fails 30 % in the baseline may fail about 40 % in the load test",
	},
	{
		name: "scale-in in a second outage", story: scaleInDuringOutage, seed: 2,
		missesAim: func(r world.Result) bool { return r.Record.State.Status != run.Completed },
		fault:     "attempts to connect to a stopped host count as harm although no request fails, so the operator rolls back",
	},
	{
		name: "mutants need their ordeals", shows: mutantSurvivesWithoutOrdeals, isSlow: true,
		fault: "random stories may miss a mutant of the response without the ordeal that was written for it",
	},
}

// maxKnownFaultRuns is how often a story must keep its promise before its fault counts as mended. A seed does not fix the
// order of goroutines, so it cannot make a fault certain. Chance hides one that shows in a tenth of the runs
// about once in 40,000 tests.
const maxKnownFaultRuns = 100

// TestKnownFaults never passes a story. It skips the story while the fault is as described, and fails otherwise.
func TestKnownFaults(t *testing.T) {
	for _, tt := range knownFaults {
		t.Run(tt.name, func(t *testing.T) {
			if soak.Pick(tt.isSlow, false) {
				t.Skipf("known fault, which make soak shows: %s", tt.fault)
			}
			if tt.shows != nil {
				if !tt.shows(t) {
					t.Fatalf("got no sign of the fault %q; if it is mended, remove its row", tt.fault)
				}
				t.Skipf("known fault: %s", tt.fault)
			}
			for seed := tt.seed; seed < tt.seed+maxKnownFaultRuns; seed++ {
				r := world.Run(t, runCommand, parse(t, tt.story), seed)
				for promise, example := range r.Broken {
					if promise != tt.promise {
						t.Errorf("%s %s\n\tmake world SEED=%d N=1 STORY='%s'", promise, example, seed, tt.story)
					}
				}
				if r.Broken[tt.promise] != "" || tt.missesAim != nil && tt.missesAim(r) {
					t.Skipf("known fault, seen with seed %d: %s", seed, tt.fault)
				}
			}
			t.Errorf("got no sign of the fault %q in %d runs; if it is mended, move the story to namedStories", tt.fault, maxKnownFaultRuns)
		})
	}
}
