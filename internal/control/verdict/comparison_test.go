package verdict

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/retest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The colours never differ in the same second here, but they do in each period in which a retest begins or ends.
func TestEdgesOfRetestsProveNothing(t *testing.T) {
	tier.Slow(t)
	for seed := range uint64(40) {
		s := newShop(seed / 2)
		s.requestsPerSecond, s.forgetsShares = 20, seed%2 == 1
		s.paymentResult = func(sdk.Color, string) (bool, time.Duration) {
			return s.Channel.Share.Green == 0 && s.trueWithProbability(0.4), normalLatency
		}
		s.simulateRelease(50)
		for _, oldPercent := range []int{50, 0, retest.ForFailures, 0, retest.ForFailures, 0, 0, 0, 0} {
			s.SetBlueShare(100 - oldPercent)
			if h := s.simulateTraffic(time.Duration(15+s.Rand.IntN(20)) * time.Second); h.State == Worse {
				t.Errorf("seed %d: %s", seed, h)
				break
			}
		}
	}
}

// Both colours fail alike. The old code has so few requests in the retest that it can look better by chance.
func TestLuckyRetestDoesNotBlameNewCodeForOutage(t *testing.T) {
	tier.Slow(t)
	for seed := range uint64(20) {
		s := newShop(seed / 2)
		s.requestsPerSecond, s.forgetsShares = 20, seed%2 == 1
		s.simulateRelease(50)
		calls := map[sdk.Color]int{}
		s.paymentResult = func(c sdk.Color, _ string) (bool, time.Duration) {
			calls[c]++
			percent := sdk.PerColor[int]{Blue: 45, Green: 24}.Of(c)
			return calls[c]*percent%100 < percent, normalLatency
		}
		s.SetBlueShare(100)
		s.simulateTraffic(2 * time.Minute)
		s.SetBlueShare(100 - retest.ForFailures)
		if h := s.simulateTraffic(25 * time.Second); h.State == Worse || h.State == Different {
			t.Errorf("seed %d, in the retest: %s", seed, h)
		}
		s.SetBlueShare(100)
		if h := s.simulateTraffic(45 * time.Second); h.RetestPercent > 0 {
			t.Errorf("seed %d, after the retest: %s", seed, h)
		}
	}
}
