package scale

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestBadCodeCostsFiftyRequests(t *testing.T) {
	for _, size := range soak.Pick([]int{20}, []int{20, 500, 5000}) {
		for _, rate := range soak.Pick([]int{2000}, []int{100, 2000, 50000}) {
			for i, bad := range []fault{newCodeFails(1), newCodeFails(0.2), newCodeHangs} {
				t.Run(fmt.Sprintf("%d/%d/%s", size, rate, []string{"fails", "fails-a-fifth", "hangs"}[i]), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						f := newTrain(t, uint64(i), size, rate)
						f.setFault(bad)
						f.release(defaultRamp)
						f.awaitShare(0, 1)
						took := f.awaitShare(0, 0)
						harm, shares := f.results()
						if t.Logf("%d failed requests in %s, shares %.2g", harm, took, shares); harm > 50 {
							t.Errorf("got %d failed requests, want at most 50", harm)
						}
					})
				})
			}
		}
	}
}

func TestRampGrowsFromItsStartRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTrain(t, 1, 20, 400)
		stopRunner := f.release("{startRate: 1, steps: [10], hold: auto}")
		f.awaitShare(0, 1)
		if took := f.awaitShare(0.008, 0.012); took < 90*time.Second {
			t.Errorf("the first share lasted %s, want at least the time for about 150 requests", took)
		}
		stopRunner()
		f.startRunner()
		f.awaitShare(0.1, 0.1)
		_, got := f.results()
		isNear := func(a, b float64) bool { return math.Abs(a/b-1) < 0.25 }
		if want := []float64{0.0025, 0.01, 0.04, 0.1}; !slices.EqualFunc(slices.CompactFunc(got, isNear), want, isNear) {
			t.Errorf("got the shares %v, want %v", got, want)
		}
	})
}

// inRamp runs a test while good code has half of the requests, in a fleet with brief reports.
func inRamp(t *testing.T, test func(t *testing.T, f *train, stopRunner func())) {
	synctest.Test(t, func(t *testing.T) {
		f := newTrain(t, 1, soak.Pick(60, 1000), soak.Pick(300, 2000))
		stopRunner := f.release("{steps: [1, 50], manual: true}")
		for f.awaitShare(0.01, 0.01); f.record().State.Status != record.Waiting; {
			time.Sleep(5 * time.Second)
		}
		_, err := release.NewRunner(f.store).Submit(t.Context(), channel, record.Continue, "")
		f.must(err)
		f.awaitShare(0.5, 0.5)
		time.Sleep(30 * time.Second)
		test(t, f, stopRunner)
	})
}

func TestSuspicionTakesTheShareBackUntilTheAbort(t *testing.T) {
	inRamp(t, func(t *testing.T, f *train, _ func()) {
		f.setFault(newCodeFails(1))
		took := f.awaitShare(0.01, 0.01)
		if t.Logf("first step after %s, abort %s later", took, f.awaitShare(0, 0)); took > 15*time.Second {
			t.Errorf("the share fell after %s, want 15 s at most", took)
		}
	})
}

func TestAnotherRunnerResumesAfterAFalseSuspicion(t *testing.T) {
	inRamp(t, func(_ *testing.T, f *train, stopRunner func()) {
		f.setFault(newCodeFails(1))
		time.Sleep(7 * time.Second)
		f.setFault(newCodeFails(0))
		f.awaitShare(0.01, 0.01)
		stopRunner()
		f.startRunner()
		f.awaitShare(0.5, 0.5)
	})
}

func TestOutageCausesNoStormAndNoAbort(t *testing.T) {
	inRamp(t, func(t *testing.T, f *train, _ func()) {
		f.writes.Store(0)
		time.Sleep(time.Minute)
		usual := f.writes.Swap(0)
		f.setFault(func(*process, *rand.Rand) (bool, bool) { return true, false })
		time.Sleep(time.Minute)
		_, shares := f.results()
		if t.Logf("%d reports a minute, %d in the outage", usual, f.writes.Load()); f.writes.Load() > usual*11/10 || len(shares) != 2 {
			t.Errorf("got %d reports and the shares %v, want about %d and no change", f.writes.Load(), shares, usual)
		}
	})
}

func TestSickHostIsNotBlamedOnTheCode(t *testing.T) {
	inRamp(t, func(t *testing.T, f *train, _ func()) {
		f.mu.Lock()
		witness := slices.MinFunc(f.servers[sdk.Blue][0], func(a, b *process) int { return outcome.Rank(a.Identity().Boot) - outcome.Rank(b.Identity().Boot) })
		f.mu.Unlock()
		f.setFault(func(p *process, _ *rand.Rand) (bool, bool) { return p == witness, false })
		time.Sleep(2 * time.Minute)
		if state := f.record().State; state.Status != record.Waiting {
			t.Errorf("the release is %+v, want waiting", state)
		}
	})
}
