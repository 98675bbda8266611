package gate

import (
	"math"
	"slices"
	"sort"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// The sequential test of the gate health. Every measure is a count of bad events among requests.
//
// In one interval, the new code has x bad events among n requests and the old code y among m. Given
// their sum, the chance of x depends only on the odds ratio of the two colours (Fisher's noncentral
// hypergeometric distribution). The common rate drops out, so an outage behind both colours, a daily
// curve and a changing share do no harm.
//
// The evidence is the likelihood ratio of "worse than tolerated" against "as tolerated", multiplied
// over the intervals, and averaged over how much worse the code is and over when that began. For code
// within the tolerance, it ever reaches 1/p with a chance of at most p, however often it is read
// (Ville's inequality). See Lindon, Sanden and Shirikian, "Rapid Regression Detection in Software
// Deployments through Sequential Testing", arXiv 2205.14762.
//
// Real events are not independent: one pause makes many. So bursts are left out, and the evidence of
// one interval is limited. Both only lower the evidence.

// alternativeOddsFactors lists how many times worse than tolerated the new code may be.
var alternativeOddsFactors = [...]float64{1.5, 2.5, 5, 15, 60, 600}

const (
	// minBadIntervals is the number of intervals that a verdict against the new code needs.
	minBadIntervals = 4
	// The thresholds are values of [evidence.peakStrength]: about two bad intervals, and one.
	suspiciousEvidenceThreshold = 4.5
	noticeableEvidenceThreshold = 2.0
)

// requestCounts is a number of bad events among requests.
type requestCounts struct{ bad, total int64 }

func (t requestCounts) plus(o requestCounts) requestCounts {
	return requestCounts{t.bad + o.bad, t.total + o.total}
}

func (t requestCounts) badRate() float64 { return float64(t.bad) / float64(max(1, t.total)) }

// badRateUpperBound returns a rate that the true one is unlikely to exceed.
func (t requestCounts) badRateUpperBound() float64 {
	bad := float64(t.bad)
	return min(1, (bad+2*math.Sqrt(bad)+3)/float64(max(1, t.total)))
}

// sample is one interval of a comparison.
type sample struct {
	startSlot, endSlot outcome.Slot
	newCode, oldCode   requestCounts
	// baselineRate, if it is above 0, is the old code's rate from earlier intervals. It replaces old.
	baselineRate float64
	// loadAllowance raises the tolerated odds by this part of them.
	loadAllowance float64
	// isTentative means that the sample can raise a suspicion, but proves nothing.
	isTentative bool
}

// sequentialTest contains the parameters of the sequential test.
type sequentialTest struct {
	// The new code may have ratio times the odds of the old, plus margin as a part of its requests.
	toleratedRatio, toleratedMargin float64
	threshold                       float64      // logarithm of the evidence that decides
	firstIncompleteSlot             outcome.Slot // all processes have reported the intervals up to here
}

// evidence is the result of a test.
type evidence struct {
	isWorse bool
	// peakStrength is the logarithm of the strongest evidence in the intervals since any one. It includes
	// bursts and incomplete intervals, and so reacts before isWorse. It decides nothing.
	peakStrength float64
	// peakStartIndex is the index of the sample at which the strongest evidence begins.
	peakStartIndex int
	// lastBadIndex is the index of the last sample above the tolerance.
	lastBadIndex int
}

// evaluate tests samples, which are sorted and all have requests of the new code.
func (t sequentialTest) evaluate(samples []sample) (e evidence) {
	samples = t.addMarginToOldCode(samples)
	if !slices.ContainsFunc(samples, t.exceedsTolerance) {
		return e
	}
	complete := samples
	for len(complete) > 0 && complete[len(complete)-1].endSlot > t.firstIncompleteSlot {
		complete = complete[:len(complete)-1]
	}
	// The mean over the alternatives and the weight of the first interval cost this much.
	overhead := math.Log(float64(len(alternativeOddsFactors)))/2 + math.Ln2
	limit := (t.threshold + overhead) / (minBadIntervals - 0.5)
	var totals, peaks [len(alternativeOddsFactors)]float64
	var starts [len(alternativeOddsFactors)]int
	for a := range totals {
		totals[a] = math.Inf(-1)
	}
	weightLeft := 1.0
	for i, s := range samples {
		// The weights of all possible beginnings add up to 1. Half of it lies on the first interval.
		after := 0.5 / math.Sqrt(float64(s.endSlot-samples[0].startSlot))
		weight := math.Log(weightLeft - after)
		weightLeft = after
		if t.exceedsTolerance(s) {
			e.lastBadIndex = i
		}
		for a, ratio := range t.logLikelihoodRatios(s) {
			ratio = min(ratio, limit)
			if peaks[a] <= 0 {
				peaks[a], starts[a] = 0, i
			}
			peaks[a] += ratio
			if i < len(complete) {
				if ratio > 0 && isBurst(complete, i) {
					ratio = 0
				}
				totals[a] = logSumExp(totals[a], weight) + ratio
			}
		}
	}
	total := math.Inf(-1)
	for a := range alternativeOddsFactors {
		if total = logSumExp(total, totals[a]); peaks[a] > e.peakStrength {
			e.peakStrength, e.peakStartIndex = peaks[a], starts[a]
		}
	}
	e.isWorse = total-math.Log(float64(len(alternativeOddsFactors))) >= t.threshold && countBadIntervals(complete) >= minBadIntervals
	return e
}

// countBadIntervals returns the number of samples in which the new code has bad events.
func countBadIntervals(samples []sample) (n int) {
	for _, s := range samples {
		if s.newCode.bad > 0 {
			n++
		}
	}
	return n
}

// addMarginToOldCode returns the samples with as many more bad events of the old code as the margin allows.
func (t sequentialTest) addMarginToOldCode(samples []sample) []sample {
	samples = slices.Clone(samples)
	owed := 0.0
	for i := range samples {
		s := &samples[i]
		if s.baselineRate > 0 {
			s.baselineRate = min(1, s.baselineRate+t.toleratedMargin/t.toleratedRatio)
			continue
		}
		owed += float64(s.oldCode.total) * t.toleratedMargin / t.toleratedRatio
		more := math.Round(owed)
		s.oldCode.bad, owed = min(s.oldCode.total, s.oldCode.bad+int64(more)), owed-more
	}
	return samples
}

// exceedsTolerance reports whether the new code's odds in a sample are above the tolerated ones.
func (t sequentialTest) exceedsTolerance(s sample) bool {
	is, was := s.newCode.badRate(), s.oldCode.badRate()
	if s.baselineRate > 0 {
		was = s.baselineRate
	}
	return is*(1-was) > t.toleratedRatio*(1+s.loadAllowance)*was*(1-is)
}

// isBurst reports whether a sample has far more bad events than the samples around it explain. Several
// such samples close together explain each other.
func isBurst(samples []sample, i int) bool {
	const width = 2*minBadIntervals - 1
	first := max(0, min(i-width/2, len(samples)-width))
	var rates []float64
	for _, s := range samples[first:min(len(samples), first+width)] {
		rates = append(rates, s.newCode.badRate())
	}
	usual := 0.0
	if slices.Sort(rates); len(rates) >= minBadIntervals {
		usual = rates[len(rates)-minBadIntervals]
	}
	return float64(samples[i].newCode.bad) > 2+3*usual*float64(samples[i].newCode.total)
}

// logLikelihoodRatios returns the logarithm of the likelihood ratio of each alternative in one sample.
func (t sequentialTest) logLikelihoodRatios(s sample) (ratios [len(alternativeOddsFactors)]float64) {
	normalizer := func(odds float64) float64 {
		if s.baselineRate > 0 { // binomial
			return float64(s.newCode.total) * math.Log(1-s.baselineRate+odds*s.baselineRate)
		}
		return logHypergeometric(s.newCode.total, s.oldCode.total, s.newCode.bad+s.oldCode.bad, odds)
	}
	t.toleratedRatio *= 1 + s.loadAllowance
	tolerated := normalizer(t.toleratedRatio)
	for a, times := range alternativeOddsFactors {
		ratios[a] = float64(s.newCode.bad)*math.Log(times) + tolerated - normalizer(t.toleratedRatio*times)
	}
	return ratios
}

// logHypergeometric returns the logarithm of the sum of C(n, x) C(m, k-x) odds^x over all x. It adds
// the terms around the largest one until they no longer matter.
func logHypergeometric(n, m, k int64, odds float64) float64 {
	low, high := max(0, k-m), min(n, k)
	next := func(x int64) float64 { // the term of x+1 divided by that of x
		return float64(n-x) * float64(k-x) * odds / (float64(x+1) * float64(m-k+x+1))
	}
	mode := low + int64(sort.Search(int(high-low), func(i int) bool { return next(low+int64(i)) < 1 }))
	const negligible = 1e-12
	sum := 1.0
	for x, term := mode, 1.0; x < high && term > negligible; x++ {
		term *= next(x)
		sum += term
	}
	for x, term := mode, 1.0; x > low && term > negligible; x-- {
		term /= next(x - 1)
		sum += term
	}
	return logBinomial(n, mode) + logBinomial(m, k-mode) + float64(mode)*math.Log(odds) + math.Log(sum)
}

func logBinomial(n, k int64) float64 {
	logFactorial := func(n int64) float64 {
		v, _ := math.Lgamma(float64(n + 1))
		return v
	}
	return logFactorial(n) - logFactorial(k) - logFactorial(n-k)
}

// logSumExp returns log(exp(a) + exp(b)).
func logSumExp(a, b float64) float64 {
	if a < b {
		a, b = b, a
	}
	if math.IsInf(b, -1) {
		return a
	}
	return a + math.Log1p(math.Exp(b-a))
}

// Code is much worse if it fails severeRegressionRatio times as often as tolerated, and severeRegressionMargin more
// often. It is cleared of that with odds of minOddsAgainstRegression to 1: by about 150 requests without a failure.
const (
	severeRegressionRatio    = 2
	severeRegressionMargin   = 0.02
	minOddsAgainstRegression = 20
	minBaselineRequests      = 50 // requests of the old code
)

// rulesOutSevereRegression reports whether the requests have shown that the new code is not much worse than the old.
func (t sequentialTest) rulesOutSevereRegression(is, was requestCounts) bool {
	if was.total < minBaselineRequests {
		return false
	}
	usual := (float64(was.bad) + 0.5) / float64(was.total+1)
	odds := severeRegressionRatio * t.toleratedRatio * usual / (1 - usual)
	worse := min(0.999, max(odds/(1+odds), usual+severeRegressionMargin)+t.toleratedMargin)
	bad := float64(is.bad)
	return usual < worse && bad*math.Log(usual/worse)+(float64(is.total)-bad)*math.Log((1-usual)/(1-worse)) >= math.Log(minOddsAgainstRegression)
}
