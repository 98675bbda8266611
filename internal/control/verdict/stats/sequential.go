package stats

import (
	"math"
	"slices"
	"sort"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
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

// Sample is one interval of a comparison.
type Sample struct {
	From, To outcome.Slot
	New, Old Counts
	// PastRate, if it is above 0, is the old code's rate from earlier intervals. It replaces Old.
	PastRate float64
	// LoadAllowance raises the tolerated odds by this part of them.
	LoadAllowance float64
	// IsTentative means that the sample can raise a suspicion, but proves nothing.
	IsTentative bool
}

// Sequential contains the parameters of the sequential test.
type Sequential struct {
	// The new code may have Ratio times the odds of the old, plus Margin as a part of its requests.
	Ratio, Margin       float64
	Threshold           float64      // logarithm of the evidence that decides
	FirstIncompleteSlot outcome.Slot // all processes have reported the intervals up to here
}

// Evidence is the result of a test.
type Evidence struct {
	IsWorse bool
	// PeakStrength is the logarithm of the strongest evidence in the intervals since any one. It includes
	// bursts and incomplete intervals, and so reacts before IsWorse. It decides nothing.
	PeakStrength float64
	// PeakStartIndex is the index of the sample at which the strongest evidence begins.
	PeakStartIndex int
	// LastBadIndex is the index of the last sample above the tolerance.
	LastBadIndex int
}

// Evaluate tests samples, which are sorted and all have requests of the new code.
func (t Sequential) Evaluate(samples []Sample) (e Evidence) {
	samples = t.addMarginToOldCode(samples)
	if !slices.ContainsFunc(samples, t.exceedsTolerance) {
		return e
	}
	complete := samples
	for len(complete) > 0 && complete[len(complete)-1].To > t.FirstIncompleteSlot {
		complete = complete[:len(complete)-1]
	}
	// The mean over the alternatives and the weight of the first interval cost this much.
	overhead := math.Log(float64(len(alternativeOddsFactors)))/2 + math.Ln2
	limit := (t.Threshold + overhead) / (MinEvents - 0.5)
	var totals, peaks [len(alternativeOddsFactors)]float64
	var starts [len(alternativeOddsFactors)]int
	for a := range totals {
		totals[a] = math.Inf(-1)
	}
	weightLeft := 1.0
	for i, s := range samples {
		// The weights of all possible beginnings add up to 1. Half of it lies on the first interval.
		after := 0.5 / math.Sqrt(float64(s.To-samples[0].From))
		weight := math.Log(weightLeft - after)
		weightLeft = after
		if t.exceedsTolerance(s) {
			e.LastBadIndex = i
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
		if total = logSumExp(total, totals[a]); peaks[a] > e.PeakStrength {
			e.PeakStrength, e.PeakStartIndex = peaks[a], starts[a]
		}
	}
	e.IsWorse = total-math.Log(float64(len(alternativeOddsFactors))) >= t.Threshold && countBadIntervals(complete) >= MinEvents
	return e
}

// countBadIntervals returns the number of samples in which the new code has bad events.
func countBadIntervals(samples []Sample) (n int) {
	for _, s := range samples {
		if s.New.Bad > 0 {
			n++
		}
	}
	return n
}

// addMarginToOldCode returns the samples with as many more bad events of the old code as the margin allows.
func (t Sequential) addMarginToOldCode(samples []Sample) []Sample {
	samples = slices.Clone(samples)
	owed := 0.0
	for i := range samples {
		s := &samples[i]
		if s.PastRate > 0 {
			s.PastRate = min(1, s.PastRate+t.Margin/t.Ratio)
			continue
		}
		owed += float64(s.Old.Total) * t.Margin / t.Ratio
		more := math.Round(owed)
		s.Old.Bad, owed = min(s.Old.Total, s.Old.Bad+int64(more)), owed-more
	}
	return samples
}

// exceedsTolerance reports whether the new code's odds in a sample are above the tolerated ones.
func (t Sequential) exceedsTolerance(s Sample) bool {
	is, was := s.New.Rate(), s.Old.Rate()
	if s.PastRate > 0 {
		was = s.PastRate
	}
	return is*(1-was) > t.Ratio*(1+s.LoadAllowance)*was*(1-is)
}

// isBurst reports whether a sample has far more bad events than the samples around it explain. Several
// such samples close together explain each other.
func isBurst(samples []Sample, i int) bool {
	const width = 2*MinEvents - 1
	first := max(0, min(i-width/2, len(samples)-width))
	var rates []float64
	for _, s := range samples[first:min(len(samples), first+width)] {
		rates = append(rates, s.New.Rate())
	}
	usual := 0.0
	if slices.Sort(rates); len(rates) >= MinEvents {
		usual = rates[len(rates)-MinEvents]
	}
	return float64(samples[i].New.Bad) > 2+3*usual*float64(samples[i].New.Total)
}

// logLikelihoodRatios returns the logarithm of the likelihood ratio of each alternative in one sample.
func (t Sequential) logLikelihoodRatios(s Sample) (ratios [len(alternativeOddsFactors)]float64) {
	normalizer := func(odds float64) float64 {
		if s.PastRate > 0 { // binomial
			return float64(s.New.Total) * math.Log(1-s.PastRate+odds*s.PastRate)
		}
		return logHypergeometric(s.New.Total, s.Old.Total, s.New.Bad+s.Old.Bad, odds)
	}
	t.Ratio *= 1 + s.LoadAllowance
	tolerated := normalizer(t.Ratio)
	for a, times := range alternativeOddsFactors {
		ratios[a] = float64(s.New.Bad)*math.Log(times) + tolerated - normalizer(t.Ratio*times)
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
	return LogBinomial(n, mode) + LogBinomial(m, k-mode) + float64(mode)*math.Log(odds) + math.Log(sum)
}

// LogBinomial returns the logarithm of the binomial coefficient C(n, k).
func LogBinomial(n, k int64) float64 {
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
	MinOldRequests           = 50 // requests of the old code
)

// RulesOutSevereRegression reports whether the requests have shown that the new code is not much worse than the old.
func (t Sequential) RulesOutSevereRegression(is, was Counts) bool {
	return t.EvidenceAgainstSevereRegression(is, was) >= math.Log(minOddsAgainstRegression)
}

// EvidenceAgainstSevereRegression returns the logarithm of the odds that the new code is as good as the old, and not
// much worse. It returns 0 if the old code allows no comparison.
func (t Sequential) EvidenceAgainstSevereRegression(is, was Counts) float64 {
	if was.Total < MinOldRequests {
		return 0
	}
	usual := (float64(was.Bad) + 0.5) / float64(was.Total+1)
	odds := severeRegressionRatio * t.Ratio * usual / (1 - usual)
	worse := min(0.999, max(odds/(1+odds), usual+severeRegressionMargin)+t.Margin)
	if usual >= worse {
		return 0
	}
	bad := float64(is.Bad)
	return bad*math.Log(usual/worse) + (float64(is.Total)-bad)*math.Log((1-usual)/(1-worse))
}

// RequestsToClear returns about how many requests without a failure rule out a severe regression.
func RequestsToClear() float64 { return math.Log(minOddsAgainstRegression) / severeRegressionMargin }
