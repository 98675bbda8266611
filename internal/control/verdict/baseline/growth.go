package baseline

import (
	"math"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Growth is the traffic of both colours as a multiple of that in a [Sample]. It is 0 without a sample.
type Growth struct {
	Recent    float64 // in the last 10 s; a lower bound, so that chance does not look like growth
	Sustained float64 // in each half of the last 20 s
}

const (
	growthSlots = 2
	growthTime  = growthSlots * outcome.SlotLength
	// deviations is the number of standard deviations by which a count may be too high by chance.
	deviations = 1.5
	// minorRate is the part of the busiest subject's rate below which a subject does not count for [Growth].
	minorRate = 0.1
)

// Growth returns the growth of the subject that has grown most.
func (c Counts) Growth(since Sample) (g Growth) {
	busiest := since.Traffic()
	for _, usual := range since {
		s := c.series[usual.Subject]
		isUnreliable := usual.RecentRate == 0 || usual.Rate < minorRate*busiest
		if s == nil || isUnreliable {
			continue
		}
		caution := 1.0
		if usual.Subject != wholeRequests && usual.Rate < busiest {
			caution = cautionAmong(len(since))
		}
		expected := since.usualRate(usual) * (1 + caution/math.Sqrt(float64(usual.Ended))) * growthTime.Seconds()
		recent := s.countBefore(c.completeUntil)
		earlier := s.countBefore(c.completeUntil - growthSlots)
		g.Recent = max(g.Recent, (recent-caution*deviations*math.Sqrt(recent))/expected)
		g.Sustained = max(g.Sustained, min(recent, earlier)/expected)
	}
	return g
}

// cautionAmong returns the factor by which the allowance for chance grows with the number of subjects. Without it, one
// of many quieter services would often seem to have a rush, which limits the moves that protect users.
func cautionAmong(subjects int) float64 {
	return math.Sqrt(1 + 2*math.Log(float64(subjects))/(deviations*deviations))
}

// usualRate returns the rate of a level, as the service or its callers have counted it. A process that restarts during
// the sample loses its counts, and the same traffic would then look like growth.
func (s Sample) usualRate(l Level) float64 {
	if l.Of == messages {
		return l.fullRate()
	}
	return max(s.Of(Subject{l.Service, requests}).fullRate(), s.Of(Subject{l.Service, attempts}).fullRate())
}

// recentRate returns the value for [Level.RecentRate]. Processes begin to count within a slot of each other.
func (c Counts) recentRate(s *series) float64 {
	if c.completeUntil-growthSlots <= c.firstSlot+1 {
		return 0
	}
	return math.Round(10*s.countBefore(c.completeUntil)/growthTime.Seconds()) / 10
}

// countBefore returns the requests of both colours in the growthSlots before a slot.
func (s *series) countBefore(end outcome.Slot) (count float64) {
	for _, color := range sdk.Colors {
		bySlot := s.bySlot(color, answerScope)
		for slot := end - growthSlots; slot < end; slot++ {
			count += float64(bySlot[slot].Ended)
		}
	}
	return count
}

// Traffic returns the requests a second of the busiest service.
func (s Sample) Traffic() (busiest float64) {
	for _, l := range s {
		if l.Subject != wholeRequests {
			busiest = max(busiest, l.Rate)
		}
	}
	return busiest
}
