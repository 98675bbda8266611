package stories

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var dayFlag = flag.String("day", "", "run this day with each seed, instead of random ones")

// namedDays has the exit codes of each job, and the versions in the evening. Reverts and fixes follow the pushes.
var namedDays = []struct{ name, day, exitCodes, versions string }{
	{
		"teams begin at the same instant", "a1@0s b1@0s,bad c1@0s",
		"v2:0 v3:10 v4:0", "a1=v2 b1=v1 c1=v4",
	},
	{
		"a joint release keeps its place", "a1@0s a1+b1@10s b1@20s,kill/30s c1@30s a1@40s",
		"v2:0 v3:0 v4:137 v5:0 v6:0", "a1=v6 b1=v3 c1=v5",
	},
	{
		"other teams meet a cancelled job and a pause", "shared=true c1@0s,shutdown/130s b1@135s,pause/1m a1@140s",
		"v2:1,0 v3:0 v4:0", "a1=v4 b1=v3 c1=v1",
	},
	{
		"an earlier release is rolled back first", "shared=true a1@0s,rollback-service/150s b1@4m c1@8m b1@9m",
		"v2:0,0 v3:0 v4:0 v5:0", "a1=v1 b1=v5 c1=v4",
	},
	{
		"a revert and a fix go first", "shared=true a1@0s,revert/0s b1@10s,fix/0s c1@20s c1@30s",
		"v2:0 v3:0 v4:0 v5:0 v6:0 v7:0", "a1=v1 b1=v7 c1=v5",
	},
	{
		"a job ends a failed release, and lets the rollback go first", "a1@0s,rollback/40s a1@10s a1@20s",
		"v2:0,0 v3:10 v4:0", "a1=v4 b1=v1 c1=v1",
	},
	{
		"a service dies in the release of another team", "shared=true a1@0s,fix/1m,down b1@10s c1@20s",
		"v2:0 v3:10 v4:0 v5:0", "a1=v5 b1=v1 c1=v4",
	},
	{
		"old jobs are repeated", "a1@0s,repeat/8m a1+b1@10s c1@0s,bad,repeat/1m",
		"v2:0,4 v3:0 v4:10,4", "a1=v3 b1=v3 c1=v1",
	},
}

func TestNamedDays(t *testing.T) {
	for _, row := range namedDays {
		t.Run(row.name, func(t *testing.T) {
			r := spendDay(t, parseDay(t, row.day), *seedFlag, replayCommand(t))
			if got := formatExitCodes(r); got != row.exitCodes {
				t.Errorf("got the exit codes %s, want %s", got, row.exitCodes)
			}
			var versions []string
			for _, service := range slices.Sorted(maps.Keys(r.Versions)) {
				versions = append(versions, service+"="+r.Versions[service])
			}
			if got := strings.Join(versions, " "); got != row.versions {
				t.Errorf("got the versions %s, want %s", got, row.versions)
			}
		})
	}
}

// TestRandomDays has one day for twenty stories, because each has many releases.
func TestRandomDays(t *testing.T) {
	if *countFlag == 0 && *dayFlag == "" {
		t.Skip("run make world")
	}
	for seed := *seedFlag; seed < *seedFlag+max(*countFlag/20, 1); seed++ {
		d := world.DrawDay(seed)
		if *dayFlag != "" {
			d = parseDay(t, *dayFlag)
		}
		fmt.Printf("seed %d: %v\n", seed, d)
		r := spendDay(t, d, seed, fmt.Sprintf("make stories SEED=%d RUN=TestRandomDays ARGS='-day=%q'", seed, d))
		fmt.Printf("  %s\n", formatExitCodes(r))
	}
}

func parseDay(t *testing.T, text string) world.Day {
	t.Helper()
	d, err := world.ParseDay(text)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// spendDay runs a day that the command replays, and fails the test for each broken promise.
func spendDay(t *testing.T, d world.Day, seed uint64, command string) world.DayResult {
	t.Helper()
	noteRunningStory(t, command)
	r := world.RunDay(t, runCommand, d, seed)
	keepJournal(t, world.Result{Journal: r.Journal}, seed)
	for promise, example := range r.Broken {
		t.Errorf("%s%s %s\n\t%s", brokenPromise, promise, example, command)
	}
	return r
}

// formatExitCodes returns a text such as "v2:0 v3:10,4".
func formatExitCodes(r world.DayResult) string {
	var words []string
	for _, job := range r.Jobs {
		words = append(words, job.Release+":"+strings.ReplaceAll(strings.Trim(fmt.Sprint(job.ExitCodes), "[]"), " ", ","))
	}
	return strings.Join(words, " ")
}
