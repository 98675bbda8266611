package gate

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The colours never differ in the same second here, but they do in each period in which a retest begins or ends.
func TestEdgesOfRetestsProveNothing(t *testing.T) {
	for seed := range uint64(20) {
		s := newShop(seed)
		s.requestsPerSecond = 20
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
