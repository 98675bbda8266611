package baseline

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestAttemptsThatARetrySavesAreNoHarm(t *testing.T) {
	for name, c := range map[string]struct{ isAnswered, isSaved bool }{
		"a host is gone":                       {isSaved: true},
		"the service answers with errors":      {isAnswered: true, isSaved: true},
		"a host is gone, and no retry follows": {},
		"no retry follows its errors":          {isAnswered: true},
	} {
		s := newShop(1)
		s.serve(25, 0, time.Millisecond, nil)
		usual := s.counts().Sample(time.Time{}, sdk.Green)
		for range 40 {
			s.SimulateSecond(100, func(color sdk.Color, seed uint32) {
				order, payment := s.RandomProcess("order", color), s.RandomProcess("payment", color)
				if s.Rand.Float64() < 0.3 {
					if order.Count(outcome.Attempt, "payment", color, seed, true, 0); c.isAnswered {
						payment.Count(outcome.Call, "Charge", color, seed, true, time.Millisecond)
					}
					if !c.isSaved {
						return
					}
					order.Counts().CountSaved(outcome.Color(color), "payment", seed)
				}
				order.Count(outcome.Attempt, "payment", color, seed, false, 0)
				payment.Count(outcome.Call, "Charge", color, seed, false, time.Millisecond)
			})
			if h := s.counts().Compare(sdk.Green, usual, nil); c.isSaved && h != nil && h.IsLasting {
				t.Fatalf("%s: got %v, want no lasting harm", name, h)
			}
		}
		if h := s.counts().Compare(sdk.Green, usual, nil); !c.isSaved && (h == nil || !h.IsLasting) {
			t.Errorf("%s: got %v, want lasting harm", name, h)
		}
	}
}
