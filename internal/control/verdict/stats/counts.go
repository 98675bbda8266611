// Package stats contains the statistics of the verdict and the baseline. It knows only counts of bad events.
//
// [Sequential] tests intervals and finds small differences. [TallyTest] tests totals, which even the rarest operation
// has. Both draw on one [Budget]. All evidence is the logarithm of a likelihood ratio.
package stats

import "math"

// The scale of evidence below proof. A [Budget] gives the threshold of proof.
const (
	Possible   = 1.0
	Noticeable = 2.0 // about one bad interval
	Suspicious = 4.5 // about two
	Certain    = 8.0
)

// MinEvents is the number of bad intervals, requests or runs that proof needs.
const MinEvents = 4

// Budget is the allowed chance that a release of good code is aborted.
type Budget float64

// tallyPart is the part of a budget for the totals. They show large differences, which pass any threshold soon.
const tallyPart = 0.1

// SequentialThreshold returns the evidence that is proof in each of a number of sequential tests.
func (b Budget) SequentialThreshold(tests int) float64 { return b.threshold(1-tallyPart, tests) }

// TallyThreshold returns the evidence that is proof in each of a number of tests of totals. Such a test is not
// sequential, so it pays a surcharge for being repeated. The surcharge is an estimate, which simulations check.
func (b Budget) TallyThreshold(tests int) float64 { return b.threshold(tallyPart, tests) + Noticeable }

func (b Budget) threshold(part float64, tests int) float64 {
	return math.Log(float64(max(1, tests)) / (part * float64(b)))
}

// Counts is a number of bad events among requests.
type Counts struct{ Bad, Total int64 }

// Plus returns the sum.
func (c Counts) Plus(o Counts) Counts { return Counts{c.Bad + o.Bad, c.Total + o.Total} }

// Minus returns the requests without some of them.
func (c Counts) Minus(o Counts) Counts { return Counts{max(0, c.Bad-o.Bad), max(0, c.Total-o.Total)} }

// IsAllBad reports whether there are requests, and all of them are bad.
func (c Counts) IsAllBad() bool { return c.Bad > 0 && c.Bad == c.Total }

// Rate returns the part of bad requests, or 0 without requests.
func (c Counts) Rate() float64 { return float64(c.Bad) / float64(max(1, c.Total)) }

// Excess returns the number of bad requests above a rate.
func (c Counts) Excess(rate float64) float64 { return float64(c.Bad) - rate*float64(c.Total) }

// RateUpperBound returns a rate that the true one is unlikely to exceed.
func (c Counts) RateUpperBound() float64 {
	bad := float64(c.Bad)
	return min(1, (bad+2*math.Sqrt(bad)+3)/float64(max(1, c.Total)))
}

// EvidenceAbove returns the evidence for a rate above the given one.
func (c Counts) EvidenceAbove(rate float64) float64 {
	if c.Rate() <= rate {
		return 0
	}
	return c.logLikelihood(c.Rate()) - c.logLikelihood(rate)
}

// EvidenceAgainst returns the evidence for a higher rate than other requests have.
func (c Counts) EvidenceAgainst(other Counts) float64 {
	if c.Rate() <= other.Rate() {
		return 0
	}
	both := c.Plus(other)
	return c.logLikelihood(c.Rate()) + other.logLikelihood(other.Rate()) - both.logLikelihood(both.Rate())
}

// logLikelihood returns the logarithm of the chance of the requests at a rate of bad ones.
func (c Counts) logLikelihood(rate float64) float64 {
	const least = 1e-9
	return float64(c.Bad)*math.Log(max(least, rate)) + float64(c.Total-c.Bad)*math.Log(max(least, 1-rate))
}
