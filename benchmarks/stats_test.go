package benchmarks

import (
	"slices"
	"testing"
)

func TestConfidenceBoundRank(t *testing.T) {
	// From tables of the two-sided sign test at 5 %.
	for n, want := range map[int]int{1: 1, 5: 1, 6: 1, 8: 1, 9: 2, 10: 2, 12: 3, 15: 4, 20: 6, 25: 8, 50: 18} {
		if got := confidenceBoundRank(n); got != want {
			t.Errorf("rank(%d) = %d, want %d", n, got, want)
		}
	}
}

func TestMedianOf(t *testing.T) {
	tests := []struct {
		name   string
		sample []float64
		want   Interval
	}{
		{"none", nil, Interval{}},
		{"one", []float64{3}, Interval{3, 3, 3}},
		{"even, not sorted", []float64{4, 1, 3, 2}, Interval{2.5, 1, 4}},
		{"ten", []float64{10, 9, 8, 7, 6, 5, 4, 3, 2, 1}, Interval{5.5, 2, 9}},
		{"an outlier moves nothing", []float64{1e9, 9, 8, 7, 6, 5, 4, 3, 2, 1}, Interval{5.5, 2, 9}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			before := slices.Clone(tt.sample)
			if got := MedianOf(tt.sample); got != tt.want {
				t.Errorf("MedianOf(%v) = %v, want %v", tt.sample, got, tt.want)
			}
			if !slices.Equal(before, tt.sample) {
				t.Errorf("the sample was changed to %v", tt.sample)
			}
		})
	}
}

func TestPairwiseRatios(t *testing.T) {
	if got, want := pairwiseRatios([]float64{2, 9, 5}, []float64{1, 3}), []float64{2, 3}; !slices.Equal(got, want) {
		t.Errorf("ratios = %v, want %v", got, want)
	}
}

func TestOnlyAWholeIntervalIsBeyondALimit(t *testing.T) {
	ratio := Interval{Median: 1.01, Low: 0.97, High: 1.07}
	for _, c := range []struct {
		limit            float64
		isAbove, isBelow bool
	}{{0.96, true, false}, {1, false, false}, {1.05, false, false}, {1.08, false, true}} {
		if above, below := ratio.IsAbove(c.limit), ratio.IsBelow(c.limit); above != c.isAbove || below != c.isBelow {
			t.Errorf("%v and the limit %v: got above %t, below %t; want %t, %t", ratio, c.limit, above, below, c.isAbove, c.isBelow)
		}
	}
}
