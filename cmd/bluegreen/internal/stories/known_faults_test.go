package stories

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/replay"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

type knownFault struct {
	name, story string
	promise     string                  // the only one that may break
	missesAim   func(world.Result) bool // replaces promise for an aim that the judge does not know
	fault       string
}

// knownFaults has the stories in which the product still breaks a promise. When a fault is mended, its story moves
// to [namedStories].
var knownFaults = []knownFault{
	{
		name: "slow release", story: "services=1 rate=40 errors=0.1 ramp=production unattended=true",
		missesAim: func(r world.Result) bool { return timeUntilEnd(r) > 8*time.Minute },
		fault:     "almost half of the releases of good code take longer than the aim of 8 minutes",
	},
	{
		name: "slow witness", story: "services=1 processes=1 rate=50 unattended=true old:slow@start database:15/3m@deploy-green",
		promise: "a move of the runner did harm",
		fault:   "slow old code keeps the first share of a witness for over 30 s",
	},
	{
		name: "half of 70 percent", story: "services=1 processes=1 rate=10 capacity=7 errors=0.1 ramp=production unattended=true",
		promise: "a half that is too small kept its load",
		fault:   "with few requests, the load test can miss a half that carries 70 % of them",
	},
	{
		name: "small half that already fails", story: "processes=1 rate=10 capacity=7 errors=14 unattended=true",
		promise: "a half that is too small kept its load",
		fault:   "a service that fails 30 % in the baseline may fail about 40 % in the load test",
	},
	{
		name: "ticker in a long drain", story: "ramp=quick work=receipts,workers",
		promise: "call before the refresh",
		fault:   "a ticker pauses at the start of a drain, while the colour still handles its remaining messages",
	},
}

// seedsFile has the seed that shows each known fault, by its name. A change of behaviour gives each seed another course.
const seedsFile = "testdata/known_faults.json"

// maxKnownFaultRuns is the number of seeds with which a story must keep its promise before its fault counts as mended.
// Chance hides a fault that shows with a tenth of the seeds about once in 40,000 searches.
const maxKnownFaultRuns = 100

// TestKnownFaults never passes a story. It skips the story while the fault is as described, and fails otherwise.
// A seed that no longer shows its fault is no failure: the test searches for another one, which -update stores.
func TestKnownFaults(t *testing.T) {
	stored, seeds := readSeeds(t), map[string]uint64{}
	for _, tt := range knownFaults {
		seeds[tt.name] = max(1, stored[tt.name])
		t.Run(tt.name, func(t *testing.T) {
			seed := tt.findSeed(t, seeds[tt.name])
			if seeds[tt.name] = seed; seed != stored[tt.name] && replay.IsOn && !*updateFlag {
				fmt.Printf("the known fault %q needs a new seed; store it with: make stories RUN=TestKnownFaults ARGS=-update\n", tt.name)
			}
			t.Skipf("known fault: %s\n\t%s", tt.fault, worldCommand(parse(t, tt.story), seed))
		})
	}
	if *updateFlag {
		writeSeeds(t, seeds)
	}
}

// findSeed returns the first seed, from the given one on, that shows the fault.
func (k knownFault) findSeed(t *testing.T, first uint64) uint64 {
	s := parse(t, k.story)
	for seed := first; seed < first+maxKnownFaultRuns; seed++ {
		noteRunningStory(t, worldCommand(s, seed))
		r := world.Run(t, runCommand, s, seed)
		for promise, example := range r.Broken {
			if promise != k.promise {
				t.Errorf("%s%s %s\n\t%s", brokenPromise, promise, example, worldCommand(s, seed))
			}
		}
		if r.Broken[k.promise] != "" || k.missesAim != nil && k.missesAim(r) {
			return seed
		}
	}
	t.Fatalf("got no sign of the fault %q in %d runs; if it is mended, move the story to namedStories", k.fault, maxKnownFaultRuns)
	return 0
}

func readSeeds(t *testing.T) (seeds map[string]uint64) {
	text, err := os.ReadFile(seedsFile)
	if err == nil {
		err = json.Unmarshal(text, &seeds)
	}
	if err != nil {
		t.Fatalf("%s: %v", seedsFile, err)
	}
	return seeds
}

func writeSeeds(t *testing.T, seeds map[string]uint64) {
	text, err := json.MarshalIndent(seeds, "", "  ")
	if err == nil {
		err = os.WriteFile(seedsFile, append(text, '\n'), 0o600)
	}
	if err != nil {
		t.Fatalf("%s: %v", seedsFile, err)
	}
}
