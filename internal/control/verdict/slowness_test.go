package verdict

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCodeThatIsThreeTimesAsSlowIsStoppedEarly(t *testing.T) {
	for _, rate := range []float64{40, 100} {
		slow := make([]int, max(3, *runsPerScenario))
		for seed := range slow {
			c := condition{rate: rate, hosts: 2, want: wantStopped, code: newSlowerIf(3, func(*conditionFleet, *simulatedCall) bool {
				slow[seed]++
				return true
			})}
			if r := c.simulate(uint64(seed)); !r.isStopped() || slow[seed] > 1000 {
				t.Errorf("%g requests a second, seed %d: got %v after %d slow requests, want a stop within 1,000", rate, seed, r.health, slow[seed])
			}
		}
		slices.Sort(slow)
		t.Logf("%g requests a second: stopped after a median of %d slow requests, at most %d", rate, slow[len(slow)/2], slow[len(slow)-1])
	}
}

// evenDurations spreads the durations from 2 to 20 ms, so the fastest requests of slow code still beat the old median.
// The new code is three times as slow where the predicate holds.
func evenDurations(isSlow predicate) behavior {
	slowDown := newSlowerIf(3, isSlow)
	return func(f *conditionFleet, c *simulatedCall) {
		c.Took = 2*time.Millisecond + time.Duration(f.Rand.Int64N(int64(18*time.Millisecond)))
		slowDown(f, c)
	}
}

func TestSlowCodeIsAbortedAtASmallShare(t *testing.T) {
	slow := make([]int, max(3, *runsPerScenario))
	for seed := range slow {
		c := condition{rate: 40, hosts: 2, code: evenDurations(func(*conditionFleet, *simulatedCall) bool {
			slow[seed]++
			return true
		})}
		if r := c.simulate(uint64(seed)); !r.isAborted {
			t.Errorf("seed %d: got %v, want an abort", seed, r.health)
		}
	}
	slices.Sort(slow)
	if t.Log(slow); slow[len(slow)/2] > 300 {
		t.Errorf("got %v slow requests, want a median of at most 300", slow)
	}
}

func TestWarmUpIsNotSlowCode(t *testing.T) {
	for name, isCold := range map[string]predicate{
		"slow for 110 s":       func(f *conditionFleet, _ *simulatedCall) bool { return f.age < 110 },
		"a cache fills slowly": func(f *conditionFleet, _ *simulatedCall) bool { return f.Rand.IntN(240) > f.age },
	} {
		for seed := range uint64(*runsPerScenario) {
			if r := (condition{rate: 40, hosts: 2, code: evenDurations(isCold)}).simulate(seed); r.isAborted || r.hasAsked {
				t.Errorf("%s, seed %d: got the question %q and %v, want no stop", name, seed, r.question, r.health)
			}
		}
	}
}

// All items are equally popular here, which leaves a process with a small share the fewest hits.
func TestColdCacheIsNotSlowCode(t *testing.T) {
	for _, items := range []int{30, 100, 200, 400, 2000} {
		c := condition{rate: 100, hosts: 2, code: caches(func(f *conditionFleet) int { return f.Rand.IntN(items) })}
		stopped := 0
		for seed := range uint64(*runsPerScenario) {
			if r := c.simulate(seed); r.isAborted || r.hasAsked {
				stopped++
				t.Logf("%d items, seed %d: %s; at the end %v", items, seed, r.question, r.health)
			}
		}
		if float64(stopped) > maxAskRate*float64(*runsPerScenario) {
			t.Errorf("%d items: got %d of %d releases stopped, want at most %g of them", items, stopped, *runsPerScenario, maxAskRate)
		}
	}
}

// Reopening a colour erases its counts, and it records no durations in its first 30 s.
func TestSuspicionSurvivesTheReopeningOfTheOldCode(t *testing.T) {
	s, m := newShop(1), &Monitor{}
	s.setPaymentLatencies(normalLatency, 2*time.Second)
	judgeAfter := func(seconds int) *Health {
		for range seconds {
			s.SimulateSecond(s.requestsPerSecond, s.sendRequest)
		}
		return m.Judge(t.Context(), Trial{Channel: s.Channel, New: blue, Reports: s.Reports(), Now: s.Now}, nil, nil)
	}
	judgeAfter(30)
	s.SetBlueShare(100)
	judgeAfter(30)
	s.Publish(func(ch *sdk.Channel) { ch.Stage.Green = sdk.Out })
	wantVerdict(t, judgeAfter(40), "undecided, but .* on green earlier.*")
	s.Publish(func(ch *sdk.Channel) {
		ch.Stage.Green, ch.Share = sdk.Consuming, sdk.PerColor[int]{Blue: 85, Green: 15}
	})
	for range 9 {
		wantVerdict(t, judgeAfter(5), "undecided, but .*")
	}
	wantVerdict(t, judgeAfter(30), "worse: payment.*")
}
