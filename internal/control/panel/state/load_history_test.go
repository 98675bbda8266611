package state

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var checkoutChannel = &sdk.Channel{
	Name: "checkout", State: sdk.Active, Services: []string{"payment", "order"}, Share: sdk.Both(1),
	Release: sdk.Release{ID: "r1", Stable: sdk.Green},
}

// The history is bounded and covers the whole release evenly, however long the release takes.
func TestLoadHistoryIsBoundedAndCoversTheRelease(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		var h LoadHistory
		begin, taken := time.Unix(0, 0), time.Time{}
		now, end := begin, begin.Add(time.Duration(rapid.IntRange(60, 200_000).Draw(t, "seconds"))*time.Second)
		for ; now.Before(end); now = now.Add(time.Duration(rapid.IntRange(1, 15).Draw(t, "pause")) * time.Second) {
			h.Record(now, checkoutChannel, nil, nil, ExternalLoads{})
			taken = now
			if now.Sub(begin) > 10_000*time.Second {
				now = now.Add(h.interval) // drawing random values is slow
			}
		}
		if len(h.Samples) > maxLoadSamples {
			t.Fatalf("%d samples", len(h.Samples))
		}
		if age := taken.Sub(h.Samples[len(h.Samples)-1].Time); age >= loadSampleInterval {
			t.Fatalf("the last sample is %v old", age)
		}
		last := begin
		for _, m := range h.Samples {
			if gap := m.Time.Sub(last); gap > 3*h.interval+30*time.Second {
				t.Fatalf("nothing for %v, while a sample is taken every %v", gap, h.interval)
			}
			last = m.Time
		}
		next := *checkoutChannel
		next.Release.ID = "r2"
		if h.Record(now, &next, nil, nil, ExternalLoads{}); len(h.Samples) != 1 {
			t.Fatalf("%d samples of another release", len(h.Samples)-1)
		}
	})
}

func TestLoadHistoryChangesWhereTheStepBegins(t *testing.T) {
	f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 1, "order")
	step := f.Now.Add(time.Minute)
	var h LoadHistory
	for range 120 {
		if f.Now.Equal(step) {
			f.SetBlueShare(100)
		}
		f.SimulateSecond(100, func(c sdk.Color, seed uint32) {
			f.RandomProcess("order", c).Count(outcome.Entry, "", c, seed, false, time.Millisecond)
		})
		h.Record(f.Now, f.Channel, f.Reports(), nil, ExternalLoads{})
	}
	if len(h.Samples) < 20 {
		t.Fatalf("got %d samples, want one for every 5 s", len(h.Samples))
	}
	for _, m := range h.Samples[2:] {
		color, after := sdk.Green, m.Time.Sub(step)
		if after > 0 {
			color = sdk.Blue
		}
		if got := m.Rows[0].Of(color).RequestRate; after != loadSampleInterval && ZeroIfNaN(got) < 80 {
			t.Errorf("%v after the step: got %g requests a second on %s, want about 100", after, got, color)
		}
	}
}
