package verdict

import (
	"flag"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	updateDocs      = flag.Bool("update", false, "write the tables of the simulations into docs/reference/measurements.md")
	runsPerScenario = flag.Int("runs", soak.Pick(1, 200), "simulated releases for each row of a simulation")
)

// scenario describes the code of both colours in a simulated release. Only payment has new behaviour.
type scenario struct {
	name                  string
	newFailureRate        float64 // the new code's part of failed requests; 0: as the old code
	newLatencyFactor      float64 // the new code's durations as a multiple of the old code's; 0: 1
	baseFailureRate       float64 // the part of failed requests of all code; 0: 0.1 %
	hasHeavyTailedLatency bool
	hasOutage             bool // behind both colours: 30 % fail for 6 minutes, from a random time of the ramp on
	hasPauses             bool // each process stands still for 1 s about once a minute
	hasBursts             bool // each process fails all requests of 1 s about every 5 minutes
	hasColdStart          bool // the new code fails half of its first 5 s, and is five times slower for 25 s

	minAbortRate, maxAbortRate float64
	maxBadRequests             int // median of failed or slow requests of the new code before the first question or the abort
}

var scenarios = []scenario{
	{name: "fails 20 %", newFailureRate: 0.2, minAbortRate: 1, maxAbortRate: 1, maxBadRequests: 10},
	{name: "fails 5 %", newFailureRate: 0.05, minAbortRate: 1, maxAbortRate: 1, maxBadRequests: 12},
	{name: "fails 1 %", newFailureRate: 0.01, minAbortRate: 0.95, maxAbortRate: 1, maxBadRequests: 25},
	{name: "fails 0.5 %", newFailureRate: 0.005, maxAbortRate: 1, maxBadRequests: 100},
	{name: "takes three times as long", newLatencyFactor: 3, minAbortRate: 1, maxAbortRate: 1, maxBadRequests: 1000},
	{name: "is as good", maxAbortRate: 0.01},
	{name: "is as good; both fail 2 %", baseFailureRate: 0.02, maxAbortRate: 0.01},
	{name: "is as good; an outage behind both", hasOutage: true, maxAbortRate: 0.01},
	{name: "is as good; heavy-tailed latency", hasHeavyTailedLatency: true, maxAbortRate: 0.01},
	{name: "is as good; pauses in all processes", hasPauses: true, maxAbortRate: 0.01},
	{name: "is as good; bursts of failures in all processes", hasBursts: true, maxAbortRate: 0.01},
	{name: "is as good; a cold start", hasColdStart: true, maxAbortRate: 0.01},
}

// releaseResult is the end of a simulated release by one method.
type releaseResult struct {
	isAborted   bool
	badRequests int
	elapsed     time.Duration // since the first share
	hasAsked    bool
}

// simulatedRelease is one simulated release: 100 requests a second reach five services, which gives 20
// comparisons.
type simulatedRelease struct {
	scenario
	*fleetsim.Fleet
	openedAt, outageStart time.Time
	isPaused              map[*fleetsim.Process]bool
	processes             map[serviceColor][]*fleetsim.Process
	badRequests           int
	currentMinuteCounts   stats.Counts // the new code's requests to payment, for the fixed limit
	fixedLimitViolations  int
	fixedLimitResult      releaseResult
}

func newSimulatedRelease(s scenario, seed uint64) *simulatedRelease {
	r := &simulatedRelease{scenario: s, Fleet: fleetsim.New(seed, time.Unix(1_800_000_000+int64(seed)*7919, 0), 2, "cart", "order", "payment", "stock", "user")}
	r.isPaused, r.processes = map[*fleetsim.Process]bool{}, map[serviceColor][]*fleetsim.Process{}
	for _, p := range r.Processes {
		r.processes[newServiceColor(p.Identity)] = append(r.processes[newServiceColor(p.Identity)], p)
	}
	const deployment = 60
	r.openedAt = r.Now.Add(deployment * time.Second)
	r.outageStart = r.openedAt.Add(time.Duration(r.Rand.IntN(180)) * time.Second)
	for range deployment {
		r.SimulateSecond(100, r.sendRequest)
	}
	return r
}

func (r *simulatedRelease) sendRequest(color sdk.Color, seed uint32) {
	for _, service := range r.Channel.Services {
		p := r.processes[serviceColor{service, color}][r.Rand.IntN(2)]
		fails, took := max(r.baseFailureRate, 0.001), 0.02*math.Exp(0.5*r.Rand.NormFloat64())
		if r.hasHeavyTailedLatency {
			took = min(30, 0.01*math.Exp(r.Rand.ExpFloat64()/1.1)) // Pareto with shape 1.1
		}
		if r.hasOutage && r.Now.After(r.outageStart) && r.Now.Sub(r.outageStart) < 6*time.Minute {
			fails, took = 0.3, 5*took
		}
		if r.isPaused[p] && r.hasBursts {
			fails = 1
		} else if r.isPaused[p] {
			took += r.Rand.Float64()
		}
		if age := r.Now.Sub(r.openedAt); r.hasColdStart && color == sdk.Blue && age < 25*time.Second {
			if took *= 5; age < 5*time.Second {
				fails = 0.5
			}
		}
		isNew := service == "payment" && color == sdk.Blue
		if isNew {
			fails, took = max(fails, r.newFailureRate), took*max(1, r.newLatencyFactor)
		}
		hasFailed := r.Rand.Float64() < fails
		p.Count(outcome.Call, "Get", color, seed, hasFailed, time.Duration(took*float64(time.Second)))
		if isNew {
			if r.currentMinuteCounts.Total++; hasFailed {
				r.currentMinuteCounts.Bad++
			}
			if r.newLatencyFactor > 0 || hasFailed {
				r.badRequests++
			}
		}
	}
}

// simulateSecond simulates one second, and applies the fixed limit: 99 % success in each minute, up to the
// fifth miss.
func (r *simulatedRelease) simulateSecond() {
	for _, p := range r.Processes {
		r.isPaused[p] = r.hasPauses && r.Rand.IntN(60) == 0 || r.hasBursts && r.Rand.IntN(300) == 0
	}
	r.SimulateSecond(100, r.sendRequest)
	if since := r.Now.Sub(r.openedAt); since%time.Minute == 0 && !r.fixedLimitResult.isAborted {
		if r.currentMinuteCounts.Rate() > 0.01 {
			r.fixedLimitViolations++
		}
		if r.currentMinuteCounts = (stats.Counts{}); r.fixedLimitViolations == 5 {
			r.fixedLimitResult = releaseResult{true, r.badRequests, since, false}
		}
	}
}

// runRamp runs the release. With fixed holds it continues after a verdict, for the fixed limit.
func (r *simulatedRelease) runRamp(isAuto bool) releaseResult {
	runner := &simulatedRunner{Fleet: r.Fleet, setShare: r.SetBlueShare, every: 12}
	if r.newFailureRate >= 0.01 {
		runner.every = 3
	}
	if !isAuto {
		runner.hold, runner.verify = 2*time.Minute, 2*time.Minute
	}
	badUntilStop := 0
	runner.simulateSecond = func() {
		if r.simulateSecond(); !runner.hasAsked {
			badUntilStop = r.badRequests
		}
	}
	runner.release()
	verdict := releaseResult{runner.isAborted, badUntilStop, r.Now.Sub(r.openedAt), runner.hasAsked}
	for step := 0; !isAuto && verdict.isAborted && !r.fixedLimitResult.isAborted && step < 8; step = int(r.Now.Sub(r.openedAt) / runner.hold) {
		if percent := min(100, 1<<step); percent > r.Channel.Share.Blue {
			r.SetBlueShare(percent)
		}
		r.simulateSecond()
	}
	return verdict
}

// summary is the result of many releases.
type summary struct {
	abortRate, askRate float64
	medianBadRequests  int           // median of the releases that were stopped
	medianElapsed      time.Duration // median of all
}

func summarize(all []releaseResult) (s summary) {
	var harms []int
	var times []time.Duration
	for _, one := range all {
		if one.hasAsked && !one.isAborted {
			s.askRate += 1 / float64(len(all))
		}
		if times = append(times, one.elapsed); one.isAborted {
			harms = append(harms, one.badRequests)
		}
	}
	slices.Sort(harms)
	slices.Sort(times)
	if s.abortRate, s.medianElapsed = float64(len(harms))/float64(len(all)), times[len(times)/2]; len(harms) > 0 {
		s.medianBadRequests = harms[len(harms)/2]
	}
	return s
}

func (s summary) formatTableCell(isBad bool) string {
	text := strings.TrimSuffix(fmt.Sprintf("%.1f", 100*s.abortRate), ".0") + " %"
	if isBad && s.abortRate > 0 {
		text += fmt.Sprintf(", after %d", s.medianBadRequests)
	}
	return text
}

// TestAbortRatesOfSimulatedReleases simulates releases with the recorder and the function of production. The default form
// checks which releases are stopped; the long form also checks the medians.
func TestAbortRatesOfSimulatedReleases(t *testing.T) {
	tier.Slow(t)
	rows, mu := make([]string, len(scenarios)), sync.Mutex{}
	t.Run("rows", func(t *testing.T) {
		for i, s := range scenarios {
			t.Run(s.name, func(t *testing.T) {
				t.Parallel()
				var held, fixed, auto []releaseResult
				for seed := range uint64(*runsPerScenario) {
					r := newSimulatedRelease(s, seed)
					held = append(held, r.runRamp(false))
					fixed, auto = append(fixed, r.fixedLimitResult), append(auto, newSimulatedRelease(s, seed).runRamp(true))
				}
				got, isBad := summarize(held), s.maxBadRequests > 0
				if got.abortRate < s.minAbortRate || got.abortRate > s.maxAbortRate || isBad && *runsPerScenario >= 100 && got.medianBadRequests > s.maxBadRequests {
					t.Errorf("got %+v, want %g to %g stopped, after %d bad requests at most", got, s.minAbortRate, s.maxAbortRate, s.maxBadRequests)
				}
				if got := summarize(auto); got.abortRate > s.maxAbortRate || s.minAbortRate == 1 && got.abortRate < 1 {
					t.Errorf("with automatic holds: got %+v, want %g to %g stopped", got, s.minAbortRate, s.maxAbortRate)
				}
				switch asked := max(got.askRate, summarize(auto).askRate); {
				case s.hasOutage && asked < minStopRate:
					t.Errorf("%g of the releases ask after five minutes of the outage, want at least %g", asked, minStopRate)
				case !s.hasOutage && !isBad && asked > maxAskRate:
					t.Errorf("%g of the releases need an operator, want at most %g", asked, maxAskRate)
				}
				mu.Lock()
				defer mu.Unlock()
				rows[i] = fmt.Sprintf("| %s | %s | %s | %s | %s |\n", s.name, got.formatTableCell(isBad), summarize(fixed).formatTableCell(isBad),
					summarize(auto).formatTableCell(isBad), summarize(auto).medianElapsed)
			})
		}
	})
	table := "| the new code | `health`, `hold: 2m` | fixed limit | `health`, `hold: auto` | time with `auto` |\n|---|---|---|---|--:|\n" + strings.Join(rows, "")
	t.Log("\n" + table)
	if *updateDocs {
		writeTable(t, table)
	}
}

func writeTable(t *testing.T, table string) {
	t.Helper()
	const file = "../../../docs/reference/measurements.md"
	begin, end := "<!-- health: BLUEGREEN_SOAK=1 go test ./internal/control/verdict -run "+t.Name()+" -timeout 2h -update -->\n", "<!-- end -->"
	text, err := os.ReadFile(file)
	before, rest, hasBegin := strings.Cut(string(text), begin)
	_, after, hasEnd := strings.Cut(rest, end)
	if err != nil || !hasBegin || !hasEnd {
		t.Fatalf("%s: want the lines %q and %q: %v", file, begin, end, err)
	}
	if err := os.WriteFile(file, []byte(before+begin+table+end+after), 0o644); err != nil {
		t.Fatal(err)
	}
}
