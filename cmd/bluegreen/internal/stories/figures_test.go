package stories

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var (
	runsFlag   = flag.Int("runs", soak.Pick(0, 100), "releases for each row of the table in docs/performance.md")
	updateFlag = flag.Bool("update", false, "write that table, the golden files and the seeds of the known faults")
)

// figureRow is a row of the generated table in docs/performance.md. All rows use the default ramp, and allow a witness.
type figureRow struct {
	name, story string
	code        func(world.Call) world.Effect
	rateAt      func(time.Duration) float64
	// minStopped is the part of the releases that must not complete. With 0, the code is good.
	minStopped float64
	// maxHarmed limits the median of bad requests; 0: no limit.
	maxHarmed int
}

func failsAtRate(part float64) func(world.Call) world.Effect {
	return func(c world.Call) (e world.Effect) {
		if c.IsNew && c.Random < part {
			e.Status, e.IsHarmful = http.StatusInternalServerError, true
		}
		return e
	}
}

// failsAfter fails a fifth of the calls of each process that has run the new code for some time.
func failsAfter(uptime time.Duration) func(world.Call) world.Effect {
	return func(c world.Call) (e world.Effect) {
		if c.Uptime < uptime {
			return e
		}
		return failsAtRate(0.2)(c)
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

const goodCode = "good code"

var figureRows = []figureRow{
	{name: "the new code fails 20 %", code: failsAtRate(0.2), minStopped: 1},
	{name: "it fails 5 %", code: failsAtRate(0.05), minStopped: 1},
	{name: "it fails 1 %", code: failsAtRate(0.01), minStopped: 0.5},
	{name: "it takes three times as long", code: takesThreeTimesAsLong, minStopped: 1, maxHarmed: 300},
	{name: "it fails on the hosts of the second colour", story: "bad:order-green-fails@start", minStopped: 1},
	{name: "it fails 20 % from the second deployment on", story: "bad:order-flaky@deploy-green", minStopped: 1},
	{name: "it fails 20 % once a process has run for 2 minutes", code: failsAfter(2 * time.Minute), minStopped: 1},
	{name: "it fails 20 % once a process has run for 4 minutes", code: failsAfter(4 * time.Minute), minStopped: 1},
	{name: "good code; each half can carry 70 %", story: "processes=1 capacity=28", minStopped: 1},
	{name: goodCode},
	{name: "good code; both versions fail 2 %", story: "errors=2"},
	{name: "good code with a cold cache", code: fillsCache},
	{
		name: "good code; the traffic doubles, and calls slow down with load", code: slowsDownWithLoad,
		rateAt: func(elapsed time.Duration) float64 { return 40 * min(2, 1+elapsed.Minutes()/8) },
	},
}

// figures adds up the ends of releases. The zero value has none.
type figures struct {
	ends   map[record.Status]int
	harms  []int
	times  []time.Duration
	prices []world.Price
	// unnoticed has the time from the first harm to the end of each release that has completed with bad code.
	unnoticed []time.Duration
	// unjudged counts the releases in which a hold has ended without a verdict on a service that has requests.
	unjudged int
}

var unjudgedService = regexp.MustCompile(`the hold is over: .*too few requests for a verdict`)

func (f *figures) add(r world.Result, took time.Duration) {
	if f.ends == nil {
		f.ends = map[record.Status]int{}
	}
	f.ends[endOf(r).Status]++
	f.harms = append(f.harms, r.Harmed)
	f.times = append(f.times, took)
	if r.Record.State.Status == record.Completed && r.FirstHarm > 0 {
		f.unnoticed = append(f.unnoticed, timeUntilEnd(r)-r.FirstHarm)
	}
	if unjudgedService.MatchString(r.Journal) {
		f.unjudged++
	}
	if r.Price != nil {
		f.prices = append(f.prices, *r.Price)
	}
}

func (f *figures) runs() int              { return len(f.times) }
func (f *figures) people() int            { return f.ends[record.Waiting] + f.ends[record.Failed] }
func (f *figures) longest() time.Duration { return slices.Max(f.times) }

// isTooStrict reports whether too many releases have stopped, if their code is good.
func (f *figures) isTooStrict() bool {
	return 100*f.ends[record.Aborted] > f.runs() || 100*f.people() > 2*f.runs()
}

// String returns the cells of a table.
func (f *figures) String() string {
	return fmt.Sprintf("%d | %d | %d | %d | %s", f.ends[record.Completed], f.ends[record.Aborted], f.people(), median(f.harms), median(f.times).Round(time.Second))
}

func median[T cmp.Ordered](values []T) T { return slices.Sorted(slices.Values(values))[len(values)/2] }

// endOf returns the state in which a release has ended or stopped. For one that has rolled back by itself, that is its abort.
func endOf(r world.Result) record.State {
	if r.Record.HasOwnRollback() {
		return r.Abort
	}
	return r.Record.State
}

func timeUntilEnd(r world.Result) time.Duration { return r.Moments[string(endOf(r).Status)] }

func (row figureRow) parse(t *testing.T) world.Story {
	s := parse(t, "services=1 rate=40 errors=0.1 ramp=production "+row.story)
	s.Code, s.RateAt, s.Unattended = row.code, row.rateAt, true
	return s
}

func (row figureRow) check(t *testing.T, f *figures) {
	stopped := float64(f.ends[record.Aborted] + f.people())
	if stopped < row.minStopped*float64(f.runs()) || row.minStopped == 0 && f.isTooStrict() {
		t.Errorf("%s: got the ends %v, want that a part of %g is stopped", row.name, f.ends, row.minStopped)
	}
	if got := median(f.harms); row.maxHarmed > 0 && got > row.maxHarmed {
		t.Errorf("%s: got a median of %d bad requests, want at most %d", row.name, got, row.maxHarmed)
	}
}

// measure returns the cells of the row.
func (row figureRow) measure(t *testing.T) string {
	var f figures
	for seed := *seedFlag; seed < *seedFlag+uint64(*runsFlag); seed++ {
		r := tellInSeries(t, world.Run, row.parse(t), seed)
		f.add(r, timeUntilEnd(r))
		t.Logf("seed %d: %s after %.0f s and %d bad requests: %s", seed, r.Record.State.Status, timeUntilEnd(r).Seconds(), r.Harmed, r.Record.State.Why)
	}
	row.check(t, &f)
	return f.String()
}

func TestFiguresOfTheManual(t *testing.T) {
	if *runsFlag == 0 {
		t.Skip("a measurement of rates, which needs many runs: set -runs")
	}
	table := fmt.Sprintf("| of %d releases | completed | aborted | stopped for a person | bad requests | time |\n|---|--:|--:|--:|--:|--:|\n", *runsFlag)
	for _, row := range figureRows {
		t.Run(row.name, func(t *testing.T) { table += fmt.Sprintf("| %s | %s |\n", row.name, row.measure(t)) })
	}
	if t.Log("\n" + table); !*updateFlag {
		return
	}
	const file, begin, end = "../../../../docs/performance.md", " -update' -->\n", "<!-- end -->"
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
