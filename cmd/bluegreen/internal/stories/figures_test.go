package stories

import (
	"flag"
	"fmt"
	"math"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var (
	runsFlag   = flag.Int("runs", soak.Pick(0, 100), "releases for each row of the table in docs/health.md")
	updateFlag = flag.Bool("update", false, "write that table")
)

// figureRow is a row of the table in docs/health.md. All rows use the plan of the README.
type figureRow struct {
	name, story string
	code        func(world.Call) world.Effect
	rateAt      func(time.Duration) float64
	// minStopped is the part of the releases that must not complete. With 0, the code is good.
	minStopped float64
}

func failsAtRate(part float64) func(world.Call) world.Effect {
	return func(c world.Call) (e world.Effect) {
		if c.IsNew && c.Random < part {
			e.Status, e.IsHarmful = http.StatusInternalServerError, true
		}
		return e
	}
}

func takesThreeTimesAsLong(c world.Call) (e world.Effect) {
	if c.IsNew {
		e.Delay, e.IsHarmful = 2*c.Usual, true
	}
	return e
}

// fillsCache misses its cache less often with each call, down to a tenth of the calls.
func fillsCache(c world.Call) (e world.Effect) {
	if c.Random < 0.1+math.Exp(-float64(c.Number)/200) {
		e.Delay = 9 * c.Usual
	}
	return e
}

func slowsDownWithLoad(c world.Call) world.Effect {
	return world.Effect{Delay: c.Usual * time.Duration(c.Load) / 30}
}

var figureRows = []figureRow{
	{name: "the new code fails 20 %", code: failsAtRate(0.2), minStopped: 1},
	{name: "it fails 5 %", code: failsAtRate(0.05), minStopped: 1},
	{name: "it fails 1 %", code: failsAtRate(0.01), minStopped: 0.5},
	{name: "it takes three times as long", code: takesThreeTimesAsLong, minStopped: 1},
	{name: "it fails on the hosts of the second colour", story: "bad:order-green-fails@start", minStopped: 1},
	{name: "it fails 20 % from the second deployment on", story: "bad:order-flaky@deploy-green", minStopped: 1},
	{name: "good code; each half can carry 70 %", story: "processes=1 capacity=28", minStopped: 1},
	{name: "good code"},
	{name: "good code; both versions fail 2 %", story: "errors=2"},
	{name: "good code with a cold cache", code: fillsCache},
	{
		name: "good code; the traffic doubles, and calls slow down with load", code: slowsDownWithLoad,
		rateAt: func(elapsed time.Duration) float64 { return 40 * min(2, 1+elapsed.Minutes()/8) },
	},
}

// measure returns the cells of the row.
func (row figureRow) measure(t *testing.T) string {
	s := parse(t, "services=1 rate=40 errors=0.1 ramp=production "+row.story)
	s.Code, s.RateAt, s.Unattended = row.code, row.rateAt, true
	var harms []int
	var times []time.Duration
	ends := map[run.Status]int{}
	for seed := range uint64(*runsFlag) {
		r := tell(t, s, seed)
		end := r.Record.State.Status
		harms, times, ends[end] = append(harms, r.Harmed), append(times, r.Moments[string(end)]), ends[end]+1
		t.Logf("seed %d: %s after %.0f s and %d bad requests: %s", seed, end, r.Moments[string(end)].Seconds(), r.Harmed, r.Record.State.Why)
	}
	runs, people := float64(*runsFlag), ends[run.Waiting]+ends[run.Failed]
	isTooStrict := float64(ends[run.Aborted]) > 0.01*runs || float64(people) > 0.02*runs
	if float64(ends[run.Aborted]+people) < row.minStopped*runs || row.minStopped == 0 && isTooStrict {
		t.Errorf("got the ends %v, want that a part of %g is stopped", ends, row.minStopped)
	}
	slices.Sort(harms)
	slices.Sort(times)
	return fmt.Sprintf("%d | %d | %d | %d | %s", ends[run.Completed], ends[run.Aborted], people, harms[len(harms)/2], times[len(times)/2].Round(time.Second))
}

func TestFiguresOfTheManual(t *testing.T) {
	if *runsFlag == 0 {
		t.Skip("rates need many runs: set -runs")
	}
	table := fmt.Sprintf("| of %d releases | completed | aborted | stopped for a person | bad requests | time |\n|---|--:|--:|--:|--:|--:|\n", *runsFlag)
	for _, row := range figureRows {
		t.Run(row.name, func(t *testing.T) { table += fmt.Sprintf("| %s | %s |\n", row.name, row.measure(t)) })
	}
	if t.Log("\n" + table); !*updateFlag {
		return
	}
	const file, begin, end = "../../../../docs/health.md", " -update -->\n", "<!-- end -->"
	text, err := os.ReadFile(file)
	before, rest, _ := strings.Cut(string(text), begin)
	_, after, isFound := strings.Cut(rest, end)
	if err != nil || !isFound {
		t.Fatalf("%s: want %q and %q: %v", file, begin, end, err)
	}
	if err := os.WriteFile(file, []byte(before+begin+table+end+after), 0o644); err != nil {
		t.Fatal(err)
	}
}
