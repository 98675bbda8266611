package verdict

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestTrafficCountsEachRequestOnceAndFollowsAStep(t *testing.T) {
	s := newShop(1)
	s.requestsPerSecond = 100
	s.simulateTraffic(time.Minute)
	step := s.Now
	s.SetBlueShare(100)
	s.simulateTraffic(30 * time.Second)
	withoutEntry := slices.DeleteFunc(slices.Clone(s.Reports()), func(r sdk.Report) bool { return r.Identity.Service == "gateway" })
	for name, reports := range map[string][]sdk.Report{"all reports": s.Reports(), "no entry reports": withoutEntry} {
		traffic := ReadTraffic(s.Channel, reports, s.Now)
		for at, color := range map[time.Time]sdk.Color{step: green, step.Add(10 * time.Second): blue} {
			got := traffic.LoadAt("", at)
			if busy, idle := got.Of(color), got.Of(color.Other()); !(math.Abs(busy.Rate-100) < 15) || color == green && busy.P50 == 0 || idle.Rate != 0 || idle.P50 != 0 {
				t.Errorf("%s, %v after the step: got %+v, want 100 requests a second, all on %s", name, at.Sub(step), got, color)
			}
		}
	}
}

func TestTrafficShowsCallsToAServiceThatHangs(t *testing.T) {
	s := newShop(1)
	s.newPaymentHangs, s.orderRetriesFailures = true, true
	s.SetBlueShare(50)
	for range 60 {
		s.SimulateSecond(s.requestsPerSecond, s.sendRequest)
	}
	got := ReadTraffic(s.Channel, s.Reports(), s.Now).Calls()
	outer, inner := got[[2]string{"gateway", "order"}], got[[2]string{"order", "payment"}]
	if len(got) != 2 || outer.Blue.Rate == 0 || outer.Blue.Failed != 0 || inner.Blue.Failed != 1 || inner.Green.Failed != 0 {
		t.Errorf("got %+v, want two pairs, and failures only at blue of payment", got)
	}
}
