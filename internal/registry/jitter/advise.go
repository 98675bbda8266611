// Package jitter calculates the necessary length of the random delay before writes to a registry.
package jitter

import (
	"math"
	"time"
)

// WritesPerSecond is the assumed number of writes per second that a registry can process in
// addition to its normal load.
const WritesPerSecond = 200

const (
	delayGranularity = 100 * time.Millisecond // the result is a multiple of this
	maxAdvisedDelay  = 24 * time.Hour
	// maxOverloadProbability is the maximum probability that one change of the rules still exceeds the limit.
	maxOverloadProbability = 0.01
)

// Advise returns the smallest upper limit of the random write delay that protects the registry.
// With it, a change of the rules that affects all records causes more than maxWritesPerSecond
// writes in any second with a probability of at most 1 %. records is the number of registered
// records: one per service name and process.
//
// The result is a multiple of 100 ms and at most one day. It grows with records, and falls with
// maxWritesPerSecond. It is 0, no delay, if all records may be written within one second, or if
// maxWritesPerSecond is not above 0. If maxWritesPerSecond is below 1, the result instead keeps any
// two writes 1/maxWritesPerSecond seconds apart, with the same probability.
func Advise(records int, maxWritesPerSecond float64) time.Duration {
	if !(maxWritesPerSecond > 0) {
		return 0
	}
	window, most := time.Second, math.Floor(min(maxWritesPerSecond, math.MaxInt32))
	if most < 1 {
		window, most = time.Duration(float64(time.Second)/max(maxWritesPerSecond, 1e-5)), 1
	}
	if float64(records) <= most {
		return 0
	}
	safe := func(steps int64) bool {
		return overloadProbability(records, int(most), float64(window)/float64(time.Duration(steps)*delayGranularity)) <= maxOverloadProbability
	}
	low, high := int64(0), int64(maxAdvisedDelay/delayGranularity) // low is too short; high is sufficient, or the maximum
	for high-low > 1 {
		if mid := (low + high) / 2; safe(mid) {
			high = mid
		} else {
			low = mid
		}
	}
	return time.Duration(high) * delayGranularity
}

// overloadProbability returns an upper bound of the probability that more than most of n writes fall into one
// time window. Each write has a random time, and the window is the fraction p of the total time.
// The bound adds up the cases in which a given write is the first in such a window, and at least
// most of the others are in it, too.
func overloadProbability(n, most int, p float64) float64 {
	if p >= 1 {
		return 1
	}
	others := n - 1
	k := float64(most)
	logTerm := logBinomial(others, most) + k*math.Log(p) + float64(others-most)*math.Log1p(-p)
	term := math.Exp(logTerm)
	if mean := float64(others) * p; k <= mean {
		return 1 // at least so many are expected: the sum is not necessary
	}
	sum := 0.0
	for i := most; i <= others && term > sum*1e-12; i++ {
		sum += term
		term *= float64(others-i) / float64(i+1) * p / (1 - p)
	}
	return min(1, float64(n)*sum)
}

// logBinomial returns the logarithm of the binomial coefficient n over k.
func logBinomial(n, k int) float64 {
	a, _ := math.Lgamma(float64(n + 1))
	b, _ := math.Lgamma(float64(k + 1))
	c, _ := math.Lgamma(float64(n - k + 1))
	return a - b - c
}
