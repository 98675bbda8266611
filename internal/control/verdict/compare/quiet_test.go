package compare

import (
	"math/rand/v2"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
)

// asksAbout simulates a quiet service in a ramp of four minutes and at the full load.
func asksAbout(r *rand.Rand, rate, oldFailures, newFailures float64) bool {
	const oldAlone, rampTime, oldInRamp, leastHold, longestHold = 90, 240, 190, 60, 300 // seconds of the whole traffic
	serve := func(c *stats.Counts, seconds, failures float64) (requests float64) {
		for at := r.ExpFloat64() / rate; at < seconds; at += r.ExpFloat64() / rate {
			requests++
			if c.Total++; r.Float64() < failures {
				c.Bad++
			}
		}
		return requests
	}
	var w quietWork
	serve(&w.was, oldAlone, oldFailures)
	requests := serve(&w.was, oldInRamp, oldFailures) + serve(&w.is, rampTime-oldInRamp+leastHold, newFailures)
	w.tolerated = plan.DefaultFailureRatio * w.was.Rate()
	for held := float64(leastHold); ; held += 5 {
		w.rate = requests / (rampTime + held)
		if waits, asks := w.judge(held < longestHold); !waits {
			return asks
		}
		requests += serve(&w.is, 5, newFailures)
	}
}

func TestQuietServiceIsJudgedAtTheFullLoad(t *testing.T) {
	const releases = 10_000
	for name, tt := range map[string]struct{ rate, was, is, least, most float64 }{
		"fails 20 % of a call in ten seconds":  {0.1, 0.001, 0.2, 0.95, 1},
		"fails 20 % of a call in five seconds": {0.2, 0.001, 0.2, 0.98, 1},
		"fails 20 % of a call a second":        {1, 0.001, 0.2, 0.99, 1},
		"good code":                            {0.1, 0.001, 0.001, 0, 0.001},
		"both versions fail 1 %":               {0.1, 0.01, 0.01, 0, 0.005},
		"both fail 2 % of more calls":          {0.4, 0.02, 0.02, 0, 0.005},
		"both versions fail 20 %":              {0.1, 0.2, 0.2, 0, 0.07},
	} {
		r, asked := rand.New(rand.NewPCG(1, 2)), 0.0
		for range releases {
			if asksAbout(r, tt.rate, tt.was, tt.is) {
				asked++
			}
		}
		got := asked / releases
		if t.Logf("%s: a question in %g of the releases", name, got); got < tt.least || got > tt.most {
			t.Errorf("%s: got %g, want %g to %g", name, got, tt.least, tt.most)
		}
	}
}

func TestWaitForAQuietService(t *testing.T) {
	for name, tt := range map[string]struct {
		work quietWork
		want bool
	}{
		"too few requests":           {quietWork{is: stats.Counts{Total: 19}, rate: 0.1}, true},
		"enough requests":            {quietWork{is: stats.Counts{Total: 20}, rate: 0.1}, false},
		"too rare for the limit":     {quietWork{is: stats.Counts{Total: 2}, rate: 0.02}, false},
		"rare, with a failure":       {quietWork{is: stats.Counts{Total: 2, Bad: 1}, rate: 0.02}, true},
		"no longer called":           {quietWork{rate: 5}, false},
		"tried before a hotfix":      {quietWork{is: stats.Counts{Total: 5}, rate: 0.1, earlier: 15}, false},
		"a failure since the hotfix": {quietWork{is: stats.Counts{Total: 5, Bad: 1}, rate: 0.1, earlier: 99}, true},
	} {
		if got, asks := tt.work.judge(true); got != tt.want || asks {
			t.Errorf("%s: got the wait %t and the question %t, want %t and false", name, got, asks, tt.want)
		}
	}
}
