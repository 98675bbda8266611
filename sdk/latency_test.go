package sdk

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

func TestP99(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		all := rapid.SliceOfN(rapid.Int64Range(0, int64(time.Minute)), 1, 600).Draw(t, "all")
		var l latencies
		for _, d := range all {
			l[outcome.Bin(time.Duration(d))].Add(1)
		}
		n := l.read()
		got := n.percentile(99)
		half := n.percentile(50)
		if len(all) < minLatencySamples {
			if got != 0 || half != 0 {
				t.Fatalf("%v and %v of %d", half, got, len(all))
			}
			return
		}
		slices.Sort(all)
		for _, c := range []struct {
			got    time.Duration
			beyond int
		}{{got, len(all) / 100}, {half, len(all) / 2}} {
			want := time.Duration(all[len(all)-1-c.beyond])
			if c.got <= want || c.got > want+want/4+5*time.Microsecond {
				t.Fatalf("got %v, want %v: %d of %d are longer", c.got, want, c.beyond, len(all))
			}
		}
	})
}

// After a change of the rules, the percentiles contain only requests that were timed after it.
func TestP99RestartsWithNewRules(t *testing.T) {
	m, c := &loadMeter{}, &Counter{}
	sample := func(revision int64, took time.Duration) time.Duration {
		for range samplesPerBucket + 1 {
			for range minLatencySamples {
				c.Took(took)
			}
			m.addSample(c.snapshot(), time.Second, revision)
		}
		return m.load.P99
	}
	if got := sample(1, time.Second); got < time.Second || got > 1300*time.Millisecond {
		t.Errorf("p99 %v, want a second", got)
	}
	if got := sample(2, time.Millisecond); got > 2*time.Millisecond {
		t.Errorf("p99 %v, want a millisecond", got)
	}
}
