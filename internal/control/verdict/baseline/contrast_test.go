package baseline

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// slotOfBoth has the requests of both colours in one slot. Slot 0 contains the publish.
type slotOfBoth struct {
	slot                  outcome.Slot
	blueFailed, blueAll   int64
	greenFailed, greenAll int64
}

func contrastOfBlue(slots ...slotOfBoth) finding.Finding {
	publishedAt := time.Unix(1_800_000_002, 0)
	all := newSeries()
	for _, s := range slots {
		from := outcome.SlotOf(publishedAt) + s.slot
		all.add(outcome.Entry, sdk.Blue, &outcome.Interval{From: from, Failed: s.blueFailed, Ended: s.blueAll})
		all.add(outcome.Entry, sdk.Green, &outcome.Interval{From: from, Failed: s.greenFailed, Ended: s.greenAll})
	}
	c := Counts{series: map[Subject]*series{wholeRequests: all}}
	return c.Contrast(sdk.Blue, publishedAt.Add(-time.Minute), publishedAt, Sample{{Subject: wholeRequests}}, nil)
}

func TestContrastIsCertainOnlyIfThePresentShareConfirmsIt(t *testing.T) {
	for name, tt := range map[string]struct {
		slots     []slotOfBoth
		isCertain bool
	}{
		"an outage ends as blue's share falls":   {[]slotOfBoth{{0, 18, 62, 0, 38}, {1, 0, 25, 0, 25}}, false},
		"an outage begins as blue's share rises": {[]slotOfBoth{{-1, 0, 20, 0, 380}, {1, 100, 200, 100, 200}}, false},
		"a chance difference in an outage":       {[]slotOfBoth{{1, 124, 241, 87, 260}}, false},
		"no slot after the publish":              {[]slotOfBoth{{0, 18, 62, 0, 38}}, false},
		"blue keeps failing":                     {[]slotOfBoth{{0, 18, 62, 0, 38}, {1, 15, 50, 0, 50}}, true},
		"few requests, and blue fails all":       {[]slotOfBoth{{1, 6, 6, 0, 6}}, true},
		"blue fails all, and green a half":       {[]slotOfBoth{{1, 13, 13, 100, 200}}, true},
	} {
		if f := contrastOfBlue(tt.slots...); f.IsCertain() != tt.isCertain || f.Evidence < stats.Suspicious {
			t.Errorf("%s: got evidence of %.1f, want a suspicion that is certain: %t", name, f.Evidence, tt.isCertain)
		}
	}
}

func TestLongOutageBlamesNoColor(t *testing.T) {
	const looks, requestsPerLook = 100_000, 250
	r := rand.New(rand.NewPCG(1, 2))
	failures := func() (n int64) {
		for range requestsPerLook {
			if r.Float64() < 0.4 {
				n++
			}
		}
		return n
	}
	for range looks {
		if f := contrastOfBlue(slotOfBoth{1, failures(), requestsPerLook, failures(), requestsPerLook}); f.IsCertain() {
			t.Errorf("equal colours differ with certainty: %v", f.Text)
		}
	}
}
