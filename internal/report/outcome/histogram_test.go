package outcome

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

func TestBins(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		d := time.Duration(rapid.Int64Range(0, int64(time.Hour)).Draw(t, "d"))
		if b := BinUpperBound(Bin(d)); b <= d || b > d+d/4+5*time.Microsecond {
			t.Fatalf("%v is in the bin below %v", d, b)
		}
	})
	for i := 1; i < BinCount; i++ {
		if BinUpperBound(i) <= BinUpperBound(i-1) || Bin(BinUpperBound(i-1)) != i {
			t.Errorf("bin %d is below %v, the one before below %v", i, BinUpperBound(i), BinUpperBound(i-1))
		}
	}
	if got := Bin(1 << 62); got != BinCount-1 {
		t.Errorf("a century is in bin %d", got)
	}
}

// TestHistogramsAddUp: the sum of the histograms of several processes is that of all their durations.
func TestHistogramsAddUp(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		var sum Histogram
		var all []time.Duration
		for _, process := range rapid.SliceOfN(rapid.SliceOfN(rapid.Int64Range(0, 1e10), 1, 50), 1, 5).Draw(t, "processes") {
			var h Histogram
			for _, d := range process {
				all = append(all, time.Duration(d))
				h.Add(Histogram{Bin(time.Duration(d)), []int64{1}})
			}
			sum.Add(h)
		}
		slices.Sort(all)
		if got, want := sum.Percentile(90), BinUpperBound(Bin(all[len(all)-1-len(all)/10])); got != want {
			t.Fatalf("p90: got %v, want %v", got, want)
		}
		limit := BinUpperBound(rapid.IntRange(0, 90).Draw(t, "limit"))
		below, _ := slices.BinarySearch(all, limit)
		if got := sum.CountAtLeast(limit); got != int64(len(all)-below) {
			t.Fatalf("at least %v: got %d, want %d", limit, got, len(all)-below)
		}
	})
}
