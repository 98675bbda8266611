package gate

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

// TestExpectedLikelihoodRatioIsAtMostOne checks the premise of Ville's inequality: for code within the tolerance, the
// expected likelihood ratio of one interval is at most 1.
func TestExpectedLikelihoodRatioIsAtMostOne(t *testing.T) {
	binomial := func(n, k int64, p float64) float64 {
		return math.Exp(logBinomial(n, k) + float64(k)*math.Log(p) + float64(n-k)*math.Log1p(-p))
	}
	property.Check(t, func(t *rapid.T) {
		n, m := rapid.Int64Range(1, 12).Draw(t, "new"), rapid.Int64Range(1, 30).Draw(t, "old")
		old, tolerated := rapid.Float64Range(0.001, 0.95).Draw(t, "rate"), rapid.Float64Range(1, 5).Draw(t, "tolerated")
		within := rapid.SampledFrom([]float64{0.1, 0.7, 1}).Draw(t, "part of the tolerance")
		odds := within * tolerated * old / (1 - old)
		var expected [len(alternativeOddsFactors)]float64
		for x := range n + 1 {
			for y := range m + 1 {
				for a, ratio := range (sequentialTest{toleratedRatio: tolerated}).logLikelihoodRatios(sample{newCode: requestCounts{x, n}, oldCode: requestCounts{y, m}}) {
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

// TestVerdictNeedsMinimumOfBadIntervals: however bad some intervals are, a verdict needs minBadIntervals of them.
func TestVerdictNeedsMinimumOfBadIntervals(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		n, m := rapid.Int64Range(1, 1e6).Draw(t, "new"), rapid.Int64Range(1, 1e6).Draw(t, "old")
		samples := make([]sample, rapid.IntRange(1, 30).Draw(t, "intervals"))
		for i := range samples {
			samples[i] = sample{startSlot: outcome.Slot(i), endSlot: outcome.Slot(i + 1), newCode: requestCounts{0, n}, oldCode: requestCounts{0, m}}
		}
		for range minBadIntervals - 1 {
			samples[rapid.IntRange(0, len(samples)-1).Draw(t, "bad")].newCode.bad = rapid.Int64Range(1, n).Draw(t, "failures")
		}
		by := sequentialTest{toleratedRatio: 1.5, threshold: evidenceThreshold(nil, rapid.IntRange(1, 1000).Draw(t, "comparisons")), firstIncompleteSlot: math.MaxInt64}
		if by.evaluate(samples).isWorse {
			t.Fatalf("%+v is worse", samples)
		}
	})
}

// At a small share, a few failures are no burst and yet strong evidence.
func TestSparseFailuresNeedEnoughIntervalsForVerdict(t *testing.T) {
	var samples []sample
	failures := []int64{0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 2, 2}
	for i, bad := range failures {
		samples = append(samples, sample{startSlot: outcome.Slot(i), endSlot: outcome.Slot(i + 1), newCode: requestCounts{bad, 2}, oldCode: requestCounts{0, 17}})
		e := sequentialTest{toleratedRatio: 1.5, threshold: evidenceThreshold(nil, 1), firstIncompleteSlot: math.MaxInt64}.evaluate(samples)
		if want := len(samples) == len(failures); e.isWorse != want {
			t.Errorf("%d intervals: got %+v, want worse: %v", len(samples), e, want)
		}
	}
}

func TestVerdictIgnoresIncompleteIntervals(t *testing.T) {
	var samples []sample
	for i := range outcome.Slot(6) {
		samples = append(samples, sample{startSlot: i, endSlot: i + 1, newCode: requestCounts{50, 100}, oldCode: requestCounts{0, 100}})
	}
	for horizon, want := range map[outcome.Slot]bool{3: false, 4: true} {
		e := sequentialTest{toleratedRatio: 1.5, threshold: evidenceThreshold(nil, 20), firstIncompleteSlot: horizon}.evaluate(samples)
		if e.isWorse != want || e.peakStrength < suspiciousEvidenceThreshold {
			t.Errorf("%d complete intervals: got %+v, want worse: %v, and suspicious", horizon, e, want)
		}
	}
}
