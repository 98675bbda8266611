package benchmarks

import (
	"fmt"
	"slices"
)

// Interval is the median of a sample with a confidence interval for the median of its distribution.
type Interval struct {
	Median float64 `json:"median"`
	Low    float64 `json:"low"`
	High   float64 `json:"high"`
}

// String returns the median and the interval.
func (i Interval) String() string {
	digits := 2
	if i.Median < 0.095 {
		digits = 3
	}
	return fmt.Sprintf("%.*f [%.*f, %.*f]", digits, i.Median, digits, i.Low, digits, i.High)
}

// IsAbove reports whether the whole interval is above the limit. A median above it may be noise.
func (i Interval) IsAbove(limit float64) bool { return i.Low > limit }

// IsBelow reports whether the whole interval is below the limit.
func (i Interval) IsBelow(limit float64) bool { return i.High < limit }

// significanceLevel is the maximum probability that the interval does not contain the true median.
const significanceLevel = 0.05

// MedianOf returns the median with a confidence interval of at least 95 %, which is valid for every
// distribution. It is the narrowest symmetric pair of order statistics. With fewer than six values
// there is no such pair, and the interval contains all values. For an empty sample, all results are
// 0.
func MedianOf(sample []float64) Interval {
	n := len(sample)
	if n == 0 {
		return Interval{}
	}
	s := slices.Sorted(slices.Values(sample))
	k := confidenceBoundRank(n)
	return Interval{Median: (s[(n-1)/2] + s[n/2]) / 2, Low: s[k-1], High: s[n-k]}
}

// confidenceBoundRank returns the greatest k ≥ 1 with 2·P(Binomial(n, ½) < k) ≤ significanceLevel.
func confidenceBoundRank(n int) int {
	term := 1.0 // C(n, i) / 2^n, starting at i = 0
	for range n {
		term /= 2
	}
	k, below := 1, term
	for i := 1; 2*(below+term*float64(n-i+1)/float64(i)) <= significanceLevel; i++ {
		term *= float64(n-i+1) / float64(i)
		below += term
		k++
	}
	return k
}

// pairwiseRatios divides the values pairwise.
func pairwiseRatios(of, by []float64) []float64 {
	out := make([]float64, min(len(of), len(by)))
	for i := range out {
		out[i] = of[i] / by[i]
	}
	return out
}
