package verdict

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Bounds of the simulations, as parts of the releases.
const (
	maxFalseAbortRate = 0.01
	maxAskRate        = 0.05
	minStopRate       = 0.95
)

// expectation says how the releases of a [condition] must end.
type expectation int

const (
	wantPassed     expectation = iota // neither aborted nor asked
	wantNotAborted                    // a host or a user really fails, or harm from outside lasts
	wantStopped                       // aborted or asked
	wantNoted                         // the fault does not show during the release, but a note names it
)

// condition describes releases in which a gateway calls one service.
type condition struct {
	name       string
	want       expectation
	code       behavior
	rate, base float64 // requests a second, 0: 400; failures of all code, 0: 0.1 %
	hosts      int     // of each colour; 0: 10
	isScaled   bool    // blue has the processes that its share needs, as with the controller
	verify     time.Duration
	eachSecond func(*conditionFleet)
}

type behavior = func(*conditionFleet, *simulatedCall)

type simulatedCall struct {
	outcome.Request
	host  int
	isNew bool
	marks []outcome.Mark
}

type conditionFleet struct {
	condition
	*fleetsim.Fleet
	byColor          [3][]*fleetsim.Process
	age, fullLoadAge int                // seconds since the first share, and at 100 %
	outageAge        int                // the age at which an outage began
	expiry           [3][10][2000]int16 // of the cached items, by colour and host
	call             simulatedCall
}

var logNormalDurations = func() (all [1 << 12]time.Duration) {
	r := rand.New(rand.NewPCG(1, 1))
	for i := range all {
		all[i] = time.Duration(float64(normalLatency) * math.Exp(0.5*r.NormFloat64()))
	}
	return all
}()

func (f *conditionFleet) send(color sdk.Color, seed uint32, mustFail bool) {
	c := &f.call
	*c = simulatedCall{host: f.Rand.IntN(len(f.byColor[color])), isNew: color == blue, marks: c.marks[:0]}
	c.Color, c.Seed, c.HasFailed, c.Took = outcome.Color(color), seed, mustFail || f.Rand.Float64() < f.base, logNormalDurations[seed>>2%(1<<12)]
	if f.code != nil {
		f.code(f, c)
	}
	f.byColor[color][c.host].Handle(c.Request, c.marks...)
	gateway := f.byColor[sdk.Neutral][0]
	gateway.Count(outcome.Attempt, "shop", color, seed, c.HasFailed, 0)
	c.Kind, c.Name, c.Route, c.Took = outcome.Entry, "", "", c.Took+time.Millisecond
	gateway.Handle(c.Request)
}

func (f *conditionFleet) simulateSecond() {
	if f.eachSecond != nil {
		f.eachSecond(f)
	}
	f.SimulateSecond(f.rate, func(color sdk.Color, seed uint32) { f.send(color, seed, false) })
	if f.age, f.fullLoadAge = f.age+1, f.fullLoadAge+1; f.Channel.Share.Green > 0 {
		f.fullLoadAge = 0
	}
}

func (f *conditionFleet) startProcesses(color sdk.Color, n int) {
	for len(f.byColor[color]) < n {
		f.byColor[color] = append(f.byColor[color], f.Start("shop", color))
	}
}

// load returns the load of a process, as a part of what it has when its colour serves everything.
func (f *conditionFleet) load(c *simulatedCall) float64 {
	return Part(f.Channel.Share, sdk.Color(c.Color)) * float64(f.hosts) / float64(len(f.byColor[c.Color]))
}

const deploymentSeconds = 60

func (c condition) simulate(seed uint64) *simulatedRunner {
	c.rate, c.base, c.hosts = cmp.Or(c.rate, 400), cmp.Or(c.base, 0.001), cmp.Or(c.hosts, 10)
	f := &conditionFleet{condition: c, Fleet: fleetsim.New(seed, time.Unix(1_800_000_000+int64(seed)*7919, 0), 0, "shop"), age: -deploymentSeconds}
	f.byColor[sdk.Neutral] = f.ProcessesOf("gateway", sdk.Neutral)
	if f.startProcesses(green, c.hosts); !c.isScaled {
		f.startProcesses(blue, c.hosts)
	}
	for f.age < 0 {
		f.simulateSecond()
	}
	r := &simulatedRunner{Fleet: f.Fleet, simulateSecond: f.simulateSecond, verify: c.verify, every: 15, stopsAtQuestion: c.want == wantStopped}
	if c.verify > time.Hour {
		r.every = 60
	}
	r.setShare = func(percent int) {
		f.startProcesses(blue, (percent*c.hosts+99)/100)
		f.SetBlueShare(percent)
	}
	r.release()
	return r
}

type predicate = func(*conditionFleet, *simulatedCall) bool

func newFailsIf(p predicate) behavior {
	return func(f *conditionFleet, c *simulatedCall) { c.HasFailed = c.HasFailed || c.isNew && p(f, c) }
}

func newSlowerIf(factor time.Duration, p predicate) behavior {
	return func(f *conditionFleet, c *simulatedCall) {
		if c.isNew && p(f, c) {
			c.Took *= factor
		}
	}
}

func onFirstHosts(n int) predicate {
	return func(_ *conditionFleet, c *simulatedCall) bool { return c.host < n }
}

func inMethod(name string) predicate {
	return func(_ *conditionFleet, c *simulatedCall) bool { return c.Name == name }
}

func failsAboveLoad(load float64) behavior {
	return newFailsIf(func(f *conditionFleet, c *simulatedCall) bool { return f.load(c) > load && f.Rand.IntN(5) == 0 })
}

// cachesItems caches items of which a few are popular.
func cachesItems(items float64) behavior {
	logItems := math.Log(items)
	return caches(func(f *conditionFleet) int { return int(math.Exp(logItems * f.Rand.Float64())) })
}

// caches keeps items for 60 s in each process. A hit takes a tenth of the time.
func caches(nextItem func(*conditionFleet) int) behavior {
	return func(f *conditionFleet, c *simulatedCall) {
		if expiry, now := &f.expiry[c.Color][c.host][nextItem(f)], int16(f.age+deploymentSeconds); *expiry > now {
			c.Took /= 10
		} else {
			*expiry = now + 60
		}
	}
}

// queues makes durations grow with the utilization at full load, which changes over two hours.
func queues(from, to float64) behavior {
	return func(f *conditionFleet, c *simulatedCall) {
		c.Took = time.Duration(float64(c.Took) / (1 - (from+(to-from)*min(1, float64(f.age)/7200))*f.load(c)))
	}
}

// withMethods gives the k-th of n methods 1/k^skew of the first one's calls.
func withMethods(n int, skew float64, then behavior) behavior {
	names, sums, sum := make([]string, n), make([]float64, n), 0.0
	for i := range n {
		sum += math.Pow(float64(i+1), -skew)
		names[i], sums[i] = fmt.Sprint("m", i+1), sum
	}
	return func(f *conditionFleet, c *simulatedCall) {
		c.Name = names[sort.SearchFloat64s(sums, f.Rand.Float64()*sum)]
		then(f, c)
	}
}

func failsCheckout(isHTTP bool) behavior {
	return func(f *conditionFleet, c *simulatedCall) {
		if c.Route = "browse"; f.Rand.IntN(200) == 0 {
			c.Route, c.HasFailed = "checkout", c.HasFailed || c.isNew
		}
		if !isHTTP {
			c.Name = c.Route
		}
	}
}

// retryLoop sends five failing requests a second. With a key, they move to blue together.
func retryLoop(hasKey bool) func(*conditionFleet) {
	return func(f *conditionFleet) {
		for range 5 {
			point, seed, color := f.Rand.IntN(100), f.Rand.Uint32(), green
			if hasKey {
				seed = outcome.MarkUser(seed, f.Processes[0].Boot, "ann")
				point = int(seed >> 16 % 100)
			}
			if point < f.Channel.Share.Blue {
				color = blue
			}
			f.send(color, seed, true)
		}
	}
}

func killTwoProcesses(f *conditionFleet) {
	if f.age == 100 {
		f.Kill(f.byColor[blue][0])
		f.Kill(f.byColor[blue][1])
		f.byColor[blue] = f.byColor[blue][2:]
	}
}

// leakMemory fills 1 GB in ten minutes of full load.
func leakMemory(f *conditionFleet, c *simulatedCall) {
	p := f.byColor[c.Color][c.host]
	if p.Heap = max(p.Heap, 100<<20); c.isNew {
		p.Heap += 1 << 30 / (600 * 40)
	}
}

// variesResults answers and calls at random. The new code misses a part of its business outcomes.
func variesResults(newMisses float64) behavior {
	return func(f *conditionFleet, c *simulatedCall) {
		c.Code = [...]string{"404", "302", "200"}[min(2, f.Rand.IntN(10))]
		if c.marks = append(c.marks, outcome.Mark{Kind: outcome.Reported, Name: "paid"}); f.Rand.IntN(20) == 0 {
			c.marks = append(c.marks, outcome.Mark{Kind: outcome.Called, Name: "stock"})
		}
		if p := f.Rand.Float64(); p < 0.1 || c.isNew && p < newMisses {
			c.marks = append(c.marks, outcome.Mark{Kind: outcome.Missed, Name: "paid"})
		}
	}
}

// afterFullShare changes both colours from the time at which blue first has everything.
func afterFullShare(change behavior) behavior {
	return func(f *conditionFleet, c *simulatedCall) {
		const revisionOfFullShare = 9
		if f.Channel.Revision >= revisionOfFullShare {
			change(f, c)
		}
	}
}

// failsFor fails a third of all calls for some seconds, from its first call on.
func failsFor(seconds int) behavior {
	return func(f *conditionFleet, c *simulatedCall) {
		f.outageAge = cmp.Or(f.outageAge, f.age)
		c.HasFailed = c.HasFailed || f.age-f.outageAge < seconds && f.Rand.IntN(3) == 0
	}
}

var conditions = []condition{
	{name: "nothing special"},
	{name: "mixed statuses, calls and business outcomes", code: variesResults(0.1)},
	{name: "a cache of 100 items in each process", code: cachesItems(100)},
	{name: "a cache of 2,000 items", code: cachesItems(2000)},
	{name: "a cache of 2,000 items; controller", code: cachesItems(2000), isScaled: true},
	{name: "3 times slower for the first 90 s", code: newSlowerIf(3, func(f *conditionFleet, _ *simulatedCall) bool { return f.age < 90 })},
	{name: "1 of 10 hosts is 3 times slower", code: newSlowerIf(3, onFirstHosts(1))},
	{name: "1 of 10 hosts is 5 times slower", code: newSlowerIf(5, onFirstHosts(1))},
	{name: "1 of 50 hosts is 5 times slower", code: newSlowerIf(5, onFirstHosts(1)), hosts: 50},
	{name: "3 of 10 hosts are 2 times slower", code: newSlowerIf(2, onFirstHosts(3))},
	{name: "3 of 10 hosts are 3 times slower", code: newSlowerIf(3, onFirstHosts(3))},
	{name: "the first pod is 2 times slower; controller", code: newSlowerIf(2, onFirstHosts(1)), isScaled: true},
	{name: "60 % busy at full load; controller", code: queues(0.6, 0.6), isScaled: true},
	{name: "85 % busy at full load; controller", code: queues(0.85, 0.85), isScaled: true},
	{name: "2 h at 100 %, from 30 to 50 % busy", code: queues(0.3, 0.5), verify: 2 * time.Hour, rate: 40, hosts: 2},
	{name: "2 h at 100 %, from 30 to 70 % busy", code: queues(0.3, 0.7), verify: 2 * time.Hour, rate: 40, hosts: 2},
	{name: "all machines get 4 times slower at 100 %", code: afterFullShare(func(_ *conditionFleet, c *simulatedCall) { c.Took *= 4 })},
	{name: "an outage of 2 minutes begins at 100 %", code: afterFullShare(failsFor(120))},
	{name: "a lasting outage begins at 100 %", code: afterFullShare(failsFor(math.MaxInt)), want: wantNotAborted},
	{name: "a client in a retry loop", eachSecond: retryLoop(false)},
	{name: "a client in a retry loop, with a key", eachSecond: retryLoop(true), want: wantNotAborted},
	{name: "1 of 90 hosts fails everything", code: newFailsIf(onFirstHosts(1)), hosts: 90, want: wantNotAborted},
	{name: "a node dies with 2 of 90 pods", eachSecond: killTwoProcesses, hosts: 90, want: wantNotAborted},

	{name: "a method with 0.5 % of the calls fails", code: failsCheckout(false), want: wantStopped},
	{name: "such a route fails", code: failsCheckout(true), want: wantStopped},
	{name: "such a route fails; others fail 0.5 %", code: failsCheckout(true), base: 0.005, want: wantStopped},
	{name: "such a route fails; others fail 1 %", code: failsCheckout(true), base: 0.01, want: wantStopped},
	{name: "the 40th of 60 methods fails", code: withMethods(60, 1, newFailsIf(inMethod("m40"))), hosts: 3, want: wantStopped},
	{name: "the 40th fails; others fail 1 %", code: withMethods(60, 1, newFailsIf(inMethod("m40"))), hosts: 3, base: 0.01, want: wantStopped},
	{name: "the 40th fails, with 0.04 % of 2,000 calls a second", code: withMethods(60, 2, newFailsIf(inMethod("m40"))), hosts: 3, rate: 2000, want: wantStopped},
	{name: "the 12th of 30 methods is 20 times slower", code: withMethods(30, 1, newSlowerIf(20, inMethod("m12"))), hosts: 3, want: wantStopped},
	{name: "a business outcome falls from 90 to 75 %", code: variesResults(0.25), want: wantStopped},
	{name: "fails 20 % above half load", code: failsAboveLoad(0.5), want: wantStopped},
	{name: "fails 20 % above 80 % load", code: failsAboveLoad(0.8), want: wantStopped},
	{name: "fails 20 % above 80 % load; controller", code: failsAboveLoad(0.8), isScaled: true, want: wantStopped},
	{name: "fails 20 % after 20 s of full load", want: wantStopped,
		code: newFailsIf(func(f *conditionFleet, _ *simulatedCall) bool { return f.fullLoadAge > 20 && f.Rand.IntN(5) == 0 })},
	{name: "fails for 4 s of each minute", code: newFailsIf(func(f *conditionFleet, _ *simulatedCall) bool { return f.Now.Unix()%60 < 4 }), want: wantStopped},
	{name: "a leak that is fatal after 10 minutes of full load", code: leakMemory, want: wantNoted},
}

func TestVerdictsUnderProductionConditions(t *testing.T) {
	tier.Slow(t)
	table := "| the code is | condition | aborted | asks | note only |\n|---|---|--:|--:|--:|\n"
	for _, c := range conditions {
		t.Run(c.name, func(t *testing.T) {
			if *runsPerScenario == 1 && (c.hosts > 10 || c.rate > 0) {
				t.Skip("runs in the long form")
			}
			var aborted, asked, noted float64
			examples := map[string]string{}
			for seed := range uint64(*runsPerScenario) {
				switch r := c.simulate(seed); {
				case r.isAborted:
					aborted, examples["aborted"] = aborted+1, fmt.Sprintf("seed %d at %d %%: %v", seed, r.Channel.Share.Blue, r.health)
				case r.hasAsked:
					asked, examples["asked"] = asked+1, fmt.Sprintf("seed %d: %s", seed, r.question)
				case len(r.health.Notes) > 0:
					noted++
				}
			}
			n, code := float64(*runsPerScenario), "good"
			if c.want >= wantStopped {
				code = "bad"
			}
			row := strings.ReplaceAll(fmt.Sprintf("| %s | %s | %.1f %% | %.1f %% | %.1f %% |\n", code, c.name, 100*aborted/n, 100*asked/n, 100*noted/n), ".0 %", " %")
			t.Log(row)
			if table += row; c.want < wantStopped && aborted/n > maxFalseAbortRate || c.want == wantPassed && asked/n > maxAskRate ||
				c.want == wantStopped && (aborted+asked)/n < minStopRate || c.want == wantNoted && noted/n < minStopRate {
				t.Errorf("the row is outside its bounds: %q", examples)
			}
		})
	}
	if *updateDocs {
		writeTable(t, table)
	}
}
