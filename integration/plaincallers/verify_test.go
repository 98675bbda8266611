package plaincallers_test

import (
	"fmt"
	"math"
	"testing"
)

// sampleSize is the number of calls in a measurement. Four standard deviations are 6 percentage points
// at 9:1, and 10 at 1:1.
const sampleSize = 400

const (
	resultFollows         = "follows"
	resultIgnores         = "ignores"
	resultOneProviderOnly = "one provider only"
	resultOneIn101        = "1 in 101"
)

// isPlausibleCount reports whether chance explains n hits in the calls if each hits with probability p.
// By the Chernoff bound, it rejects a correct p in at most 2 of a billion samples.
func isPlausibleCount(n, calls int, p float64) bool {
	term := func(n int, p float64) float64 {
		if n == 0 {
			return 0
		}
		return float64(n) * math.Log(float64(n)/(float64(calls)*p))
	}
	return term(n, p)+term(calls-n, 1-p) <= math.Log(1e9)
}

func TestPlausibleCounts(t *testing.T) {
	for p, limits := range map[float64][2]int{0: {0, 0}, 0.01: {0, 22}, 0.5: {137, 263}} {
		for n := range sampleSize + 1 {
			if got, want := isPlausibleCount(n, sampleSize, p), limits[0] <= n && n <= limits[1]; got != want {
				t.Errorf("isPlausible(%d, %d, %g) = %t, want %t", n, sampleSize, p, got, want)
			}
		}
	}
}

// describeEvenSplit describes the fraction of a provider that should get half of the calls.
func describeEvenSplit(part float64) string {
	switch {
	case isNearFraction(part, 0.5):
		return "evenly"
	case part == 0 || part == 1:
		return resultOneProviderOnly
	}
	return fmt.Sprintf("%.0f %%", 100*part)
}

// isNearFraction reports whether a measured fraction is within four standard deviations of p.
func isNearFraction(part, p float64) bool {
	return math.Abs(part-p) <= 4*math.Sqrt(p*(1-p)/sampleSize)
}

// describeNineToOneSplit describes the fraction of a provider that should get nine of ten calls.
func describeNineToOneSplit(part float64) string {
	switch {
	case isNearFraction(part, 0.9):
		return resultFollows
	case isNearFraction(part, 0.5):
		return resultIgnores
	case part == 0 || part == 1:
		return resultOneProviderOnly
	}
	return fmt.Sprintf("partly: %.0f %%", 100*part)
}

// describeWarmUp describes the fraction of a provider with a recent start time in its record.
func describeWarmUp(part float64) string {
	switch {
	case part == 0 || part == 1:
		return resultOneProviderOnly
	case part < 0.2:
		return "warms up"
	case isNearFraction(part, 0.5):
		return resultIgnores
	}
	return fmt.Sprintf("partly: %.0f %%", 100*part)
}

// describeDisabledProvider describes the fraction of a provider that should get no calls.
func describeDisabledProvider(part float64) string {
	switch {
	case part == 0:
		return resultFollows
	case isNearFraction(part, 0.5):
		return resultIgnores
	}
	return fmt.Sprintf("partly: %.0f %%", 100*part)
}

// describeZeroShare describes the fraction of a provider with a colour that has share 0 at stage
// registered.
func describeZeroShare(part float64) string {
	switch {
	case part == 0:
		return "no call"
	case part <= 0.03:
		return resultOneIn101
	}
	return fmt.Sprintf("%.0f %%", 100*part)
}

func TestDescribeMeasuredFractions(t *testing.T) {
	for _, c := range []struct {
		judge func(float64) string
		part  float64
		want  string
	}{
		{describeNineToOneSplit, 0.9, resultFollows}, {describeNineToOneSplit, 0.85, resultFollows}, {describeNineToOneSplit, 0.55, resultIgnores}, {describeNineToOneSplit, 0.7, "partly: 70 %"},
		{describeWarmUp, 0.01, "warms up"}, {describeWarmUp, 0.5, resultIgnores}, {describeWarmUp, 0.3, "partly: 30 %"},
		{describeDisabledProvider, 0, resultFollows}, {describeDisabledProvider, 0.5, resultIgnores}, {describeDisabledProvider, 0.01, "partly: 1 %"},
		{describeZeroShare, 0, "no call"}, {describeZeroShare, 0.01, "1 in 101"}, {describeZeroShare, 0.2, "20 %"}, {describeEvenSplit, 1, resultOneProviderOnly}, {describeEvenSplit, 0.48, "evenly"},
		{describeNineToOneSplit, 1, resultOneProviderOnly}, {describeWarmUp, 0, resultOneProviderOnly},
	} {
		if got := c.judge(c.part); got != c.want {
			t.Errorf("judgement of %g = %q, want %q", c.part, got, c.want)
		}
	}
}
