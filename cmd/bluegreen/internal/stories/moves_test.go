package stories

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

func TestRunnerDoesNotAddToTheHarm(t *testing.T) {
	for _, tt := range []struct {
		name, story string
		want        record.Status
		says        string // in the journal
		maxHarmed   int    // requests that the old code or the spoilt processes harm
	}{
		{"old code fails", "rate=12 old:fails@start database:30/3m@deploy-green", record.Completed, "the old code has done worse as a witness", 80},
		{"no process starts in an outage", "blackout/150s@last-watch", record.Completed, "the old code has not come back as a witness", 0},
		{"blue has stale connections", "stale:order-blue@deploy-green", record.Waiting, "check the processes of blue (order order-blue-0:1)", 200},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := tell(t, parse(t, smallFleet+"unattended=true "+tt.story), 1)
			if got := r.Record.State; got.Status != tt.want || r.Harmed > tt.maxHarmed || !strings.Contains(r.Journal, tt.says) {
				t.Errorf("got %+v and %d harmed requests; want %s after %q, and at most %d", got, r.Harmed, tt.want, tt.says, tt.maxHarmed)
			}
		})
	}
}

func TestWitnessSavesMoreThanItCosts(t *testing.T) {
	r := tellWith(t, world.RunAndJudgeWitness, parse(t, smallFleet+"unattended=true deploy=slow bad:order-fails@share-green"), *seedFlag, replayCommand(t))
	if r.Price == nil || 2*r.Price.WithWitness > r.Price.Without {
		t.Errorf("got the bad requests %+v, want less than half with a witness", r.Price)
	}
}

// drawBusyMove returns good code and harm that causes moves, with enough requests to show a difference of 5 points.
func drawBusyMove(t *testing.T, seed uint64) trial {
	row, _ := take(seed, "database:15/90s@drain-green", "stale:order-blue@deploy-green", "old:fails@start database:15/3m@deploy-green",
		"capacity=100 rush:150/90s@drain-green")
	return trial{row, parse(t, "services=1 processes=1 rate=50 "+row)}
}

// drawMisleadingHarm returns good code, and harm that a witness would make worse or blame on the code.
func drawMisleadingHarm(t *testing.T, seed uint64) trial {
	row, rest := take(seed,
		"old:fails@start database:30/3m", "old:slow@start database:30/3m", "old:nostart@start database:30/3m", "blackout/100s", "stale:order-blue", "age")
	moment, _ := take(rest, "deploy-green", "share-green", "last-watch")
	return trial{row, parse(t, fmt.Sprintf("%s%s@%s+%v", smallFleet, row, moment, between(rand.New(rand.NewPCG(seed, 3)), 0, 5)))}
}

func checkMisleadingHarm(t *testing.T, all *figures, _ map[string]*figures) {
	if 100*all.ends[record.Aborted] > all.runs() {
		t.Errorf("got the ends %v, want at most 1 %% of aborts", all.ends)
	}
}

// randomStoryWith returns the arguments that run the first of 120 random stories whose text matches a pattern.
func randomStoryWith(pattern string) []string {
	for seed := uint64(1); seed <= seedsWithAllOrdeals; seed++ {
		if regexp.MustCompile(pattern).MatchString(world.Draw(seed).String()) {
			return []string{"-test.run=TestRandomStories", "-n=1", "-shrink=false", fmt.Sprint("-seed=", seed)}
		}
	}
	return []string{"-test.run=^$"} // the mutant survives
}
