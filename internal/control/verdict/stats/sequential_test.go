package stats

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

// TestExpectedLikelihoodRatioIsAtMostOne checks the premise of Ville's inequality: for code within the tolerance, the
// expected likelihood ratio of one interval is at most 1.
func TestExpectedLikelihoodRatioIsAtMostOne(t *testing.T) {
	binomial := func(n, k int64, p float64) float64 {
		return math.Exp(LogBinomial(n, k) + float64(k)*math.Log(p) + float64(n-k)*math.Log1p(-p))
	}
	property.Check(t, func(t *rapid.T) {
		n, m := rapid.Int64Range(1, 12).Draw(t, "new"), rapid.Int64Range(1, 30).Draw(t, "old")
		old, tolerated := rapid.Float64Range(0.001, 0.95).Draw(t, "rate"), rapid.Float64Range(1, 5).Draw(t, "tolerated")
		within := rapid.SampledFrom([]float64{0.1, 0.7, 1}).Draw(t, "part of the tolerance")
		odds := within * tolerated * old / (1 - old)
		var expected [len(alternativeOddsFactors)]float64
		for x := range n + 1 {
			for y := range m + 1 {
				for a, ratio := range (Sequential{Ratio: tolerated}).logLikelihoodRatios(Sample{New: Counts{x, n}, Old: Counts{y, m}}) {
					expected[a] += binomial(n, x, odds/(1+odds)) * binomial(m, y, old) * math.Exp(ratio)
				}
			}
		}
		for _, e := range expected {
			if e > 1+1e-6 || within == 1 && e < 1-1e-6 {
				t.Fatalf("expected ratios %v, want at most 1, and 1 at the tolerance", expected)
			}
		}
	})
}

// TestVerdictNeedsMinimumOfBadIntervals: however bad some intervals are, a verdict needs MinEvents of them.
func TestVerdictNeedsMinimumOfBadIntervals(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		n, m := rapid.Int64Range(1, 1e6).Draw(t, "new"), rapid.Int64Range(1, 1e6).Draw(t, "old")
		samples := make([]Sample, rapid.IntRange(1, 30).Draw(t, "intervals"))
		for i := range samples {
			samples[i] = Sample{From: outcome.Slot(i), To: outcome.Slot(i + 1), New: Counts{0, n}, Old: Counts{0, m}}
		}
		for range MinEvents - 1 {
			samples[rapid.IntRange(0, len(samples)-1).Draw(t, "bad")].New.Bad = rapid.Int64Range(1, n).Draw(t, "failures")
		}
		by := Sequential{Ratio: 1.5, Threshold: Budget(0.01).SequentialThreshold(rapid.IntRange(1, 1000).Draw(t, "comparisons")), FirstIncompleteSlot: math.MaxInt64}
		if by.Evaluate(samples).IsWorse {
			t.Fatalf("%+v is worse", samples)
		}
	})
}

// At a small share, a few failures are no burst and yet strong evidence.
func TestSparseFailuresNeedEnoughIntervalsForVerdict(t *testing.T) {
	var samples []Sample
	failures := []int64{0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 2, 2}
	for i, bad := range failures {
		samples = append(samples, Sample{From: outcome.Slot(i), To: outcome.Slot(i + 1), New: Counts{bad, 2}, Old: Counts{0, 17}})
		e := Sequential{Ratio: 1.5, Threshold: Budget(0.01).SequentialThreshold(1), FirstIncompleteSlot: math.MaxInt64}.Evaluate(samples)
		if want := len(samples) == len(failures); e.IsWorse != want {
			t.Errorf("%d intervals: got %+v, want worse: %v", len(samples), e, want)
		}
	}
}

func TestVerdictIgnoresIncompleteIntervals(t *testing.T) {
	var samples []Sample
	for i := range outcome.Slot(6) {
		samples = append(samples, Sample{From: i, To: i + 1, New: Counts{50, 100}, Old: Counts{0, 100}})
	}
	for horizon, want := range map[outcome.Slot]bool{3: false, 4: true} {
		e := Sequential{Ratio: 1.5, Threshold: Budget(0.01).SequentialThreshold(20), FirstIncompleteSlot: horizon}.Evaluate(samples)
		if e.IsWorse != want || e.PeakStrength < Suspicious {
			t.Errorf("%d complete intervals: got %+v, want worse: %v, and suspicious", horizon, e, want)
		}
	}
}

func TestBothTestsTogetherStayWithinTheBudget(t *testing.T) {
	const budget, sequential, totals = Budget(0.01), 20, 7
	spent := sequential*math.Exp(-budget.SequentialThreshold(sequential)) + totals*math.Exp(Noticeable-budget.TallyThreshold(totals))
	if math.Abs(spent-float64(budget)) > 1e-12 {
		t.Errorf("got %g, want %g", spent, budget)
	}
}
