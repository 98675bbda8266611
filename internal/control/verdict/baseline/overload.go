package baseline

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A half that is too small often fails at its own share already. Three times those failures would hide the overload of
// the load test. That test runs the code and the hosts of the baseline, so it can tolerate less than later phases.

// loadTestMargin is the part of all requests by which the failures may rise in the load test.
const loadTestMargin = 0.1

// Recount returns the sample with the counts of the whole slots between two times, and with [Level.WorseHalf]. A level
// with more requests stays. The reports of a baseline's last seconds arrive when the load test has begun.
func (s Sample) Recount(c Counts, after, until time.Time) Sample {
	s = slices.Clone(s)
	for i := range s {
		l, series := &s[i], c.series[s[i].Subject]
		if series == nil {
			continue
		}
		blue := countFailures(series.bySlot(sdk.Blue, l.scope()), after, until)
		green := countFailures(series.bySlot(sdk.Green, l.scope()), after, until)
		if both := blue.Plus(green); both.Total >= l.Ended {
			l.Ended, l.Failed = both.Total, both.Bad
			l.Left = countFailures(series.of(outcome.Left, sdk.Blue), after, until).Plus(countFailures(series.of(outcome.Left, sdk.Green), after, until)).Total
			l.WorseHalf = math.Round(100*worseRate(blue, green)) / 100
		}
	}
	return s
}

func countFailures(bySlot slotCounts, after, until time.Time) (sum stats.Counts) {
	for slot, counts := range bySlot {
		if slot.Time().After(after) && slot < outcome.SlotOf(until) {
			sum = sum.Plus(countBad(counts, 0))
		}
	}
	return sum
}

// worseRate returns the higher part of failed requests of two colours, or their common one if chance explains the
// difference. It returns 0 if a colour has too few requests.
func worseRate(a, b stats.Counts) float64 {
	switch {
	case min(a.Total, b.Total) < minRequests:
		return 0
	case max(a.EvidenceAgainst(b), b.EvidenceAgainst(a)) < stats.Suspicious:
		return a.Plus(b).Rate()
	}
	return max(a.Rate(), b.Rate())
}

// AfterLoadTest returns the sample with the wider tolerance of the later phases.
func (s Sample) AfterLoadTest() Sample {
	s = slices.Clone(s)
	for i := range s {
		s[i].WorseHalf = 0
	}
	return s
}

// loadTestLimit returns the highest part of failed requests that the load test tolerates, or 1 without such a limit.
func loadTestLimit(usual Level, t plan.Tolerance) float64 {
	if usual.WorseHalf == 0 {
		return 1
	}
	return max(usual.WorseHalf+loadTestMargin, multiplyOdds(usual.WorseHalf, t.FailureRatio))
}
