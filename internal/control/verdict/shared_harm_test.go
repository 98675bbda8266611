package verdict

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// The new code loses its share when an outage ends. It then has only the bad seconds, and the old code the good ones too.
func TestWithheldShareConvictsNoCode(t *testing.T) {
	s := newShop(1)
	s.simulateRelease(50)
	s.paymentResult = func(sdk.Color, string) (bool, time.Duration) { return true, normalLatency }
	s.simulateTraffic(40 * time.Second)
	s.paymentResult = nil
	for _, percent := range []int{0, 50} {
		s.SetBlueShare(percent)
		for second := range 180 {
			s.SimulateSecond(s.requestsPerSecond, s.sendRequest)
			if second%5 != 4 {
				continue
			}
			s.shares = s.shares.With(s.Channel)
			h := Judge(Trial{Channel: s.Channel, New: blue, Reports: s.Reports(), Now: s.Now, HadSharedHarm: true, shares: s.shares})
			if len(h.Findings) > 0 {
				t.Fatalf("after %d s at %d %%: got %v, want no finding", second, percent, h)
			}
		}
	}
}
