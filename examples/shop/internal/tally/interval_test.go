package tally

import (
	"math"
	"testing"
)

// TestConfidenceIntervalMatchesReferenceValues compares the results with those of R's binom.test (Clopper-Pearson) at 95 %, and
// with the closed form at the limits.
func TestConfidenceIntervalMatchesReferenceValues(t *testing.T) {
	for _, c := range []struct {
		k, n      int
		alpha     float64
		low, high float64
	}{
		{5, 10, 0.05, 0.1870860, 0.8129140},
		{1, 20, 0.05, 0.0012651, 0.2487328},
		{50, 100, 0.05, 0.3983211, 0.6016789},
		{0, 2000, 1e-5, 0, 1 - math.Pow(0.5e-5, 1.0/2000)},
		{2000, 2000, 1e-5, math.Pow(0.5e-5, 1.0/2000), 1},
		{0, 0, 0.05, 0, 1},
	} {
		low, high := ConfidenceInterval(c.k, c.n, c.alpha)
		if math.Abs(low-c.low) > 1e-6 || math.Abs(high-c.high) > 1e-6 {
			t.Errorf("Interval(%d, %d, %g) = %.7f, %.7f, want %.7f, %.7f", c.k, c.n, c.alpha, low, high, c.low, c.high)
		}
	}
}

// TestProbabilityOfAtLeastMatchesExactSums compares the results with sums of exact probabilities.
func TestProbabilityOfAtLeastMatchesExactSums(t *testing.T) {
	for _, p := range []float64{0.001, 0.05, 0.5, 0.93} {
		const n = 40
		sum := 0.0
		for k := n; k >= 0; k-- {
			sum += math.Exp(logChoose(n, k)) * math.Pow(p, float64(k)) * math.Pow(1-p, float64(n-k))
			if got := probabilityOfAtLeast(k, n, p); math.Abs(got-sum) > 1e-12 {
				t.Errorf("atLeast(%d, %d, %g) = %.15f, want %.15f", k, n, p, got, sum)
			}
		}
	}
}

// TestConfidenceIntervalCoverage adds the exact probabilities of all results with an interval that misses the
// true value. The sum must be at most alpha.
func TestConfidenceIntervalCoverage(t *testing.T) {
	const n, alpha = 200, 0.01
	for _, p := range []float64{0.02, 0.2, 0.5} {
		missed := 0.0
		for k := range n + 1 {
			low, high := ConfidenceInterval(k, n, alpha)
			if p < low || p > high {
				missed += probabilityOfAtLeast(k, n, p) - probabilityOfAtLeast(k+1, n, p)
			}
		}
		if missed > alpha || missed == 0 {
			t.Errorf("p = %g: the interval misses it with probability %g, want (0, %g]", p, missed, alpha)
		}
	}
}
