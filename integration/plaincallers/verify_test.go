package plaincallers_test

import (
	"fmt"
	"math"
	"testing"
)

// sample is the number of calls in a measurement. Four standard deviations are 6 percentage points
// at 9:1, and 10 at 1:1.
const sample = 400

const (
	follows  = "follows"
	ignores  = "ignores"
	onlyOne  = "one provider only"
	oneIn101 = "1 in 101"
)

// isPlausible reports whether chance explains n hits in the calls if each hits with probability p.
// By the Chernoff bound, it rejects a correct p in at most 2 of a billion samples.
func isPlausible(n, calls int, p float64) bool {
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
		for n := range sample + 1 {
			if got, want := isPlausible(n, sample, p), limits[0] <= n && n <= limits[1]; got != want {
				t.Errorf("isPlausible(%d, %d, %g) = %t, want %t", n, sample, p, got, want)
			}
		}
	}
}

// evenly describes the fraction of a provider that should get half of the calls.
func evenly(part float64) string {
	switch {
	case near(part, 0.5):
		return "evenly"
	case part == 0 || part == 1:
		return onlyOne
	}
	return fmt.Sprintf("%.0f %%", 100*part)
}

// near reports whether a measured fraction is within four standard deviations of p.
func near(part, p float64) bool {
	return math.Abs(part-p) <= 4*math.Sqrt(p*(1-p)/sample)
}

// nineToOne describes the fraction of a provider that should get nine of ten calls.
func nineToOne(part float64) string {
	switch {
	case near(part, 0.9):
		return follows
	case near(part, 0.5):
		return ignores
	case part == 0 || part == 1:
		return onlyOne
	}
	return fmt.Sprintf("partly: %.0f %%", 100*part)
}

// warmingUp describes the fraction of a provider with a recent start time in its record.
func warmingUp(part float64) string {
	switch {
	case part == 0 || part == 1:
		return onlyOne
	case part < 0.2:
		return "warms up"
	case near(part, 0.5):
		return ignores
	}
	return fmt.Sprintf("partly: %.0f %%", 100*part)
}

// leaving describes the fraction of a provider that should get no calls.
func leaving(part float64) string {
	switch {
	case part == 0:
		return follows
	case near(part, 0.5):
		return ignores
	}
	return fmt.Sprintf("partly: %.0f %%", 100*part)
}

// leak describes the fraction of a provider with a colour that has share 0 at stage registered.
func leak(part float64) string {
	switch {
	case part == 0:
		return "no call"
	case part <= 0.03:
		return oneIn101
	}
	return fmt.Sprintf("%.0f %%", 100*part)
}

func TestComparison(t *testing.T) {
	for _, c := range []struct {
		judge func(float64) string
		part  float64
		want  string
	}{
		{nineToOne, 0.9, follows}, {nineToOne, 0.85, follows}, {nineToOne, 0.55, ignores}, {nineToOne, 0.7, "partly: 70 %"},
		{warmingUp, 0.01, "warms up"}, {warmingUp, 0.5, ignores}, {warmingUp, 0.3, "partly: 30 %"},
		{leaving, 0, follows}, {leaving, 0.5, ignores}, {leaving, 0.01, "partly: 1 %"},
		{leak, 0, "no call"}, {leak, 0.01, "1 in 101"}, {leak, 0.2, "20 %"}, {evenly, 1, onlyOne}, {evenly, 0.48, "evenly"},
		{nineToOne, 1, onlyOne}, {warmingUp, 0, onlyOne},
	} {
		if got := c.judge(c.part); got != c.want {
			t.Errorf("judgement of %g = %q, want %q", c.part, got, c.want)
		}
	}
}
