package verdict

import (
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// UsualFailures is the part of its requests that [Detectable] expects the old code to fail.
const UsualFailures = 0.001

// Detectable returns the lowest of a few parts of failed requests at which the ramp of a plan probably
// stops the new code of a service, or 0 if it stops none. rate is the service's requests per second, and
// services the size of its channel. Detectable applies the test of [Judge] to the expected counts. A step
// that waits for an operator counts with a minute.
func Detectable(p *plan.Plan, service string, rate float64, services int) float64 {
	tolerance := p.Health().ToleranceOf(service)
	t := stats.Sequential{
		Ratio: tolerance.FailureRatio, Margin: tolerance.FailureMargin.Part(), FirstIncompleteSlot: math.MaxInt64,
		Threshold: compare.BudgetOf(p.Health()).SequentialThreshold(services * compare.UsualSeries),
	}
	for _, fails := range []float64{0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1} {
		samples := expectedSamples(p, rate, fails)
		for n := range samples {
			if t.Evaluate(samples[:n+1]).IsWorse {
				return fails
			}
		}
	}
	return 0
}

// expectedSamples returns the expected counts of the ramp, in at most eight samples for each step.
func expectedSamples(p *plan.Plan, rate, fails float64) (all []stats.Sample) {
	var sums [4]float64
	whole := func(i int, more float64) int64 { // carries the fractions to later samples
		before := math.Floor(sums[i])
		sums[i] += more
		return int64(math.Floor(sums[i]) - before)
	}
	at := outcome.Slot(0)
	for _, step := range p.Steps() {
		if step.Phase != plan.Ramping || step.Kind != plan.Share || len(step.During) == 0 {
			continue
		}
		share := Part(step.Share, p.First)
		slots := outcome.Slot(expectedHold(step, rate*share) / outcome.SlotLength)
		for end, length := at+slots, (slots+7)/8; at < end; at += length {
			length = min(length, end-at)
			requests := rate * float64(length) * outcome.SlotLength.Seconds()
			s := stats.Sample{From: at, To: at + length}
			s.New.Total, s.Old.Total = whole(0, requests*share), whole(1, requests*(1-share))
			s.New.Bad = min(s.New.Total, whole(2, float64(s.New.Total)*fails))
			s.Old.Bad = min(s.Old.Total, whole(3, float64(s.Old.Total)*UsualFailures))
			if s.New.Total > 0 && s.Old.Total > 0 {
				all = append(all, s)
			}
		}
	}
	return all
}

// expectedHold returns how long a step gives the new code a rate of requests.
func expectedHold(step plan.Step, rate float64) time.Duration {
	hold := step.Hold
	if step.MaxHold > 0 {
		toClear := stats.RequestsToClear() / rate
		hold = max(hold, time.Duration(min(toClear, step.MaxHold.Seconds())*float64(time.Second)))
	}
	if step.Manual {
		hold += time.Minute
	}
	return hold
}
