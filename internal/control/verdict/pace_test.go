package verdict

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// skewedFleet has 20 calls a second in catalog, 5 in cart and 0.1 in wallet.
type skewedFleet struct {
	*fleetsim.Fleet
	requests map[sdk.Color]int
	fails    func(service string, call int) bool // on the new code; may be nil
}

func newSkewedFleet() *skewedFleet {
	f := &skewedFleet{Fleet: fleetsim.New(1, time.Unix(1_800_000_000, 0), 1, "catalog", "cart", "wallet"), requests: map[sdk.Color]int{}}
	f.hold(0, 60)
	return f
}

func (f *skewedFleet) hold(percent, seconds int) {
	f.SetBlueShare(percent)
	for range seconds {
		f.SimulateSecond(20, func(color sdk.Color, seed uint32) {
			f.requests[color]++
			for service, every := range map[string]int{"catalog": 1, "cart": 4, "wallet": 200} {
				if n := f.requests[color]; n%every == 0 {
					hasFailed := color == blue && f.fails != nil && f.fails(service, n/every)
					f.ProcessesOf(service, color)[0].Count(outcome.Call, "Get", color, seed, hasFailed, normalLatency)
				}
			}
		})
	}
}

func (f *skewedFleet) judge(pace compare.Pace, unchanged ...string) *Health {
	return Judge(Trial{Channel: f.Channel, New: blue, Reports: f.Reports(), Now: f.Now, Unchanged: unchanged, pace: pace})
}

func TestBusyChangedServicesSetThePace(t *testing.T) {
	healthyCatalog := map[string]ramp.Evidence{"catalog": {IsHealthy: true}}
	for name, tt := range map[string]struct {
		seconds   int
		pace      compare.Pace
		unchanged []string
		want      bool
	}{
		"the busiest lacks requests":      {seconds: 60},
		"the busiest has enough":          {seconds: 140, want: true},
		"the busiest is unchanged":        {seconds: 60, unchanged: []string{"catalog"}, want: true},
		"it has passed before a hotfix":   {seconds: 60, pace: compare.Pace{Earlier: healthyCatalog}, want: true},
		"no service has unknown code":     {seconds: 60, pace: compare.Pace{Earlier: healthyCatalog}, unchanged: []string{"cart", "wallet"}},
		"the next share makes cart busy":  {seconds: 140, pace: compare.Pace{NextPart: 1}},
		"it makes an unchanged cart busy": {seconds: 140, pace: compare.Pace{NextPart: 1}, unchanged: []string{"cart"}, want: true},
	} {
		f := newSkewedFleet()
		f.hold(8, tt.seconds)
		if h := f.judge(tt.pace, tt.unchanged...); h.IsStepCleared != tt.want {
			t.Errorf("%s: got %v, want IsStepCleared = %t", name, h, tt.want)
		}
	}
}

func TestEarlierStepsCountUnlessThePresentOneHasFailures(t *testing.T) {
	for _, hasFailure := range []bool{false, true} {
		f := newSkewedFleet()
		f.hold(8, 300)
		failing := f.requests[blue] + 30
		f.fails = func(_ string, call int) bool { return hasFailure && call == failing }
		f.hold(16, 30)
		if h := f.judge(compare.Pace{}); h.State != Healthy || h.IsStepCleared == hasFailure {
			t.Errorf("got %v, want it healthy with IsStepCleared = %t", h, !hasFailure)
		}
	}
}

func TestQuietChangedServiceIsAwaitedAndThenQuestioned(t *testing.T) {
	f := newSkewedFleet()
	f.fails = func(service string, call int) bool { return service == "wallet" && call%7 == 0 }
	f.hold(25, 120)
	f.hold(100, 200)
	waiting := compare.Pace{JudgesQuiet: true, MayWait: true}
	if h := f.judge(waiting); !slices.Equal(h.Awaited, []string{"wallet"}) || len(h.Findings) > 0 {
		t.Errorf("got %v and a wait for %q, want only a wait for wallet", h, h.Awaited)
	}
	if h := f.judge(waiting, "wallet"); len(h.Awaited) > 0 {
		t.Errorf("got a wait for %q, want none for an unchanged service", h.Awaited)
	}
	if h := f.judge(compare.Pace{JudgesQuiet: true}); h.State != Different || h.Findings[0].Name != "wallet failures" {
		t.Errorf("after the wait: got %v, want a question about wallet", h)
	}
}
