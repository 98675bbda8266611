package response

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/retest"
)

// The added holds. None is longer than the holds of the plan's ramp.
const (
	// briefHold is the shortest time in which lasting harm can show.
	briefHold = 15 * time.Second
	// fullHold applies to the full load and to the last watch.
	fullHold = 30 * time.Second
)

const (
	// MinTraffic is the number of requests a second below which a brief hold shows nothing.
	MinTraffic = 1
	// secondStartRate is the number of requests a second with which the second colour begins.
	secondStartRate = 4
	// wholeShare is 100 % as a [plan.Percent].
	wholeShare = 10_000
)

// drainShares are the shares of the first colour in the load test, from 40 % to 0. With larger steps, the load
// of the second colour grows faster than an autoscaler adds processes.
var drainShares = plan.Percents{4000, 3000, 2000, 1000, 0}

// Pace has the shares and holds that a runner adds to a plan. The preview uses it too.
type Pace struct {
	Plan *plan.Plan
	// Traffic is the number of requests a second in the busiest service; 0: unknown.
	Traffic float64
}

// AddsHolds reports whether the plan and the traffic leave time for a baseline.
func (p Pace) AddsHolds() bool { return p.limit(briefHold) > 0 }

// limit returns the length of an added hold, or 0 if the release has none.
func (p Pace) limit(hold time.Duration) time.Duration {
	longest := max(p.Plan.Ramp.Hold, p.Plan.Ramp.MaxHold)
	switch {
	case p.Plan.Health() == nil, len(p.Plan.Ramp.Steps) == 0:
		return 0
	case longest < briefHold, p.Traffic < MinTraffic:
		return 0
	}
	return min(hold, longest)
}

// Before returns how long the previous share must have been in force when a step begins.
func (p Pace) Before(step plan.Step) time.Duration {
	switch {
	case p.beginsDrain(step):
		return p.limit(briefHold) // the load test counts the reports of its last seconds
	case step.IsLastToAbort() && p.Plan.Verify.Hold == 0:
		return p.limit(fullHold)
	}
	return 0
}

func (p Pace) beginsDrain(step plan.Step) bool {
	own := p.Plan.Drain.Steps
	if PhaseOf(step) != FirstDrain {
		return false
	}
	return len(own) == 0 || step.Share == own[0].Split(p.Plan.First)
}

// After returns how long the release watches the result of a step, apart from the holds of the plan.
func (p Pace) After(step plan.Step) time.Duration {
	switch {
	case !EndsBalance(step):
		return 0
	case PhaseOf(step) == Return: // the final hold is for new code
		return p.limit(fullHold)
	}
	return max(p.limit(fullHold), p.Plan.Verify.FinalHold)
}

// minStartPart is the part of the start rate with which the ramp "doubling" may begin. The traffic is only an
// estimate, and the next step would let bad code do twice the harm.
const minStartPart = 0.9

// Skips reports whether the runner leaves out a step of the ramp "doubling". It skips the steps that would give the
// new code too few requests for its start rate. With automatic holds, it also goes from the first step straight to the
// third: the shares before the first step grow fourfold too. The last step stays, so that the colours are compared.
func (p Pace) Skips(step plan.Step) bool {
	r := p.Plan.Ramp
	if PhaseOf(step) != Ramp || p.Traffic == 0 || !p.Plan.HasDoublingSteps() {
		return false
	}
	isTooSmall := func(part float64) bool { return part*p.Traffic < minStartPart*r.StartRate }
	switch part := ramp.PartOf(step.Share, p.Plan.First); {
	case part >= r.Steps[len(r.Steps)-1].Part():
		return false
	case isTooSmall(part):
		return true
	}
	hasAutomaticHolds := r.MaxHold > 0 && !r.Manual
	return hasAutomaticHolds && step.Share == r.Steps[1].Split(p.Plan.First) && !isTooSmall(r.Steps[0].Part())
}

// FirstStep returns the first share of the ramp that is not skipped.
func (p Pace) FirstStep() (share Share) {
	for _, percent := range p.Plan.Ramp.Steps {
		if share = percent.Split(p.Plan.First); !p.Skips(plan.Step{Phase: plan.Ramping, Kind: plan.Share, Share: share}) {
			break
		}
	}
	return share
}

// Approach returns the shares that lead up to a step. firstStep is [Pace.FirstStep] at the start of the ramp.
func (p Pace) Approach(step plan.Step, firstStep Share) (shares []Share) {
	switch phase := PhaseOf(step); {
	case phase == Ramp && step.Share == firstStep:
		return p.rampStart(firstStep)
	case !p.AddsHolds():
		return nil
	case phase == FirstDrain && len(p.Plan.Drain.Steps) == 0:
		for _, percent := range drainShares {
			shares = append(shares, percent.Split(p.Plan.First))
		}
	case phase == SecondColor && len(p.Plan.Balance.Steps) == 0, phase == Return:
		return p.secondStart()
	}
	return shares
}

// ApproachHold returns the least and the longest hold of each share of [Pace.Approach].
func (p Pace) ApproachHold(step plan.Step) (least, longest time.Duration) {
	switch {
	case PhaseOf(step) != Ramp:
		return briefHold, 0
	case step.Hold+step.MaxHold == 0:
		return plan.AutoHold, plan.AutoMaxHold
	}
	return step.Hold, step.MaxHold
}

func (p Pace) rampStart(firstStep Share) []Share {
	first := p.Plan.First
	shares := ramp.Start(first, p.Plan.Ramp.StartRate, p.Traffic, firstStep)
	if firstStep == p.Plan.Ramp.Steps[0].Split(first) {
		return shares
	}
	// Steps were skipped. A smaller share is needed only if the traffic has grown since.
	lastSkipped := ramp.PartOf(firstStep, first) / 2
	return slices.DeleteFunc(shares, func(s Share) bool { return lastSkipped < minStartPart*ramp.PartOf(s, first) })
}

// secondStart returns shares that grow tenfold up to a quarter. The code is known, so only the hosts are tried.
func (p Pace) secondStart() (shares []Share) {
	const quarter = wholeShare / 4
	for percent := plan.Percent(min(max(1, wholeShare*secondStartRate/p.Traffic), quarter)); percent <= quarter; percent *= 10 {
		if percent > 100 {
			percent -= percent % 100
		}
		shares = append(shares, percent.Split(p.Plan.First.Other()))
	}
	return shares
}

// witnessStart returns the first share of a witness: that of the second colour, but no more than a comparison gives.
func (p Pace) witnessStart() Share {
	second := p.Plan.First.Other()
	share := p.secondStart()[0]
	if most := plan.Percent(retest.ForFailures * wholeShare / 100); most.Part() < ramp.PartOf(share, second) {
		return most.Split(second)
	}
	return share
}
