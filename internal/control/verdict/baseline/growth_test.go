package baseline

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// countsOf returns the counts of one service with a number of requests in each slot, from the start of the counting.
func countsOf(requestsBySlot ...int64) Counts {
	const first = 1000
	c := Counts{series: map[Subject]*series{}, firstSlot: first, completeUntil: first + outcome.Slot(len(requestsBySlot))}
	s := c.seriesOf(Subject{"order", requests})
	for i, n := range requestsBySlot {
		s.add(outcome.Call, sdk.Green, &outcome.Interval{From: first + outcome.Slot(i), Ended: n})
	}
	return c
}

func TestGrowthShowsARushButNotTheStartOfTheCounting(t *testing.T) {
	usual := countsOf(10, 100).Sample(time.Time{}, sdk.Green)
	steady := countsOf(10, 100, 100, 100, 100, 100)
	if got := steady.Growth(usual); got != (Growth{}) {
		t.Errorf("against the first seconds: got %+v, want none", got)
	}
	usual = usual.Fill(steady.Sample(time.Time{}, sdk.Green))
	if got := steady.Growth(usual); got.Recent < 0.7 || got.Recent > 1 {
		t.Errorf("steady traffic: got %+v, want a little less than 1", got)
	}
	if got := countsOf(100, 100, 100, 100, 250, 250).Growth(usual); got.Recent < 2 || got.Sustained > 1 {
		t.Errorf("a rush of 10 s: got %+v, want recent growth only", got)
	}
}

func TestSampleOfAnOutageRecovers(t *testing.T) {
	order := Subject{"order", requests}
	outage := Sample{{Subject: order, Ended: 200, Failed: 100}}
	for failed, want := range map[int64]bool{0: false, 80: true} {
		if got := outage.WithoutOutage(Sample{{Subject: order, Ended: 200, Failed: failed}})[0].IsFailing(); got != want {
			t.Errorf("after %d later failures: got failing = %t, want %t", failed, got, want)
		}
	}
}

func TestRestartDuringTheSampleIsNoGrowth(t *testing.T) {
	usual := Sample{
		{Subject: Subject{"order", requests}, Ended: 250, Rate: 10, RecentRate: 10},
		{Subject: Subject{"order", attempts}, Ended: 500, Rate: 20, RecentRate: 20},
	}
	if got := countsOf(100, 100, 100, 100).Growth(usual); max(got.Recent, got.Sustained) > 1 {
		t.Errorf("got %+v at the rate that the callers have counted, want no growth", got)
	}
}

func TestManyQuieterServicesShowNoRushByChance(t *testing.T) {
	const runs, rush = 400, 1.1
	r := rand.New(rand.NewPCG(1, 1))
	arrivals := func(mean float64) (n int64) {
		for at := r.ExpFloat64(); at < mean; at += r.ExpFloat64() {
			n++
		}
		return n
	}
	countRushes := func(growthOfOne float64) (rushes int) {
		for range runs {
			c := countsOf(100, 100)
			usual := Sample{{Subject: Subject{"order", requests}, Ended: 300, Rate: 20, RecentRate: 20}}
			for i := range 30 { // each has 3 requests a second, and a baseline of 15 s
				subject, before, mean := Subject{fmt.Sprint("tail", i), requests}, arrivals(45), 30.0
				if i == 0 {
					mean *= growthOfOne
				}
				usual = append(usual, Level{Subject: subject, Ended: before, Rate: float64(before) / 15, RecentRate: float64(before) / 15})
				c.seriesOf(subject).add(outcome.Call, sdk.Green, &outcome.Interval{From: c.firstSlot, Ended: arrivals(mean)})
			}
			if c.Growth(usual).Recent > rush {
				rushes++
			}
		}
		return rushes
	}
	if got := countRushes(1); got > runs/100 {
		t.Errorf("steady traffic: got a rush in %d of %d runs, want at most 1 %%", got, runs)
	}
	if got := countRushes(3); got < runs*9/10 {
		t.Errorf("one service has three times its traffic: got a rush in %d of %d runs, want at least 90 %%", got, runs)
	}
}
