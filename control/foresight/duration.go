package foresight

import (
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/internal/response"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// paceOf returns the pace of the runner at the reported traffic.
func paceOf(p *plan.Plan, e Estate) response.Pace {
	return response.Pace{Plan: p, Traffic: busiestRate(e), WatchesAllSteps: true}
}

// forecastHolds returns the least and the likely time of all holds in a step, including those that the runner adds.
func forecastHolds(p *plan.Plan, e Estate, step plan.Step) (least, likely time.Duration) {
	pace := paceOf(p, e)
	least = pace.Before(step) + pace.After(step)
	likely, isCold := least, step.Phase == plan.Ramping && step.Share == pace.FirstStep()
	add := func(share sdk.PerColor[int], hold, longest time.Duration) {
		least += hold
		if longest > 0 && e.Traffic != nil {
			hold = max(hold, timeToClear(decidingTraffic(e, pace.Traffic)*ramp.PartOf(share, p.First), isCold, longest))
		}
		likely, isCold = likely+hold, false
	}
	for _, share := range pace.Approach(step, pace.FirstStep()) {
		hold, longest := pace.ApproachHold(step)
		add(share, hold, longest)
	}
	if step.Phase == plan.Verifying {
		step.Share = sdk.PerColor[int]{}.With(p.First, 1)
	}
	add(step.Share, step.Hold, step.MaxHold)
	return least, likely
}

// decidingTraffic returns the requests a second of the quietest service for which an automatic hold waits.
func decidingTraffic(e Estate, busiest float64) float64 {
	quietest := busiest
	for _, rate := range e.Traffic {
		if rate >= busiest/10 {
			quietest = min(quietest, rate)
		}
	}
	return quietest
}

// timeToClear returns how long good code needs for the verdict "healthy" at a number of requests a second.
func timeToClear(rate float64, isCold bool, longest time.Duration) time.Duration {
	const requests, durations = 150, 20
	seconds := requests / rate
	if isCold {
		seconds = max(seconds, outcome.ColdStart.Seconds()+durations/rate)
	}
	return time.Duration(min(seconds+outcome.SlotLength.Seconds(), longest.Seconds())) * time.Second
}
