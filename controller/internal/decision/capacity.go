package decision

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Capacity has the part of the whole load that each colour must be able to carry.
type Capacity = sdk.PerColor[plan.Percent]

// Parts of the whole load.
const (
	Whole plan.Percent = 10_000
	Half  plan.Percent = Whole / 2
)

// CapacityOf returns the capacity that a channel needs. p is nil if the controller has no release.
func CapacityOf(ch *sdk.Channel, p *Progress) Capacity {
	switch {
	case p.IsRunning():
	case ch != nil && ch.IsActive(): // a release by hand, whose next step is unknown
		return sdk.Both(Whole)
	default:
		return sdk.Both(Half)
	}
	need, steps := TrafficOf(ch), p.startedSteps()
	if p.isStepUnfinished() { // processes may still follow the rules from before the step
		need = maxCapacity(need, p.trafficAfterSteps(steps[:len(steps)-1]))
	}
	need = maxCapacity(need, p.trafficAfterSteps(steps))
	first, second := p.Plan.First, p.Plan.First.Other()
	if p.State.Status == record.Aborted {
		need = TrafficOf(ch)
	}
	if !p.isNewCodeAccepted() || p.State.DeploysWitness() {
		need = need.With(second, Whole)
	}
	if ch != nil && len(ch.Entry)+len(ch.Rings) > 0 && p.Step().Phase == plan.Ramping && !p.IsAborted() {
		need = need.With(first, max(need.Of(first), Half)) // gray rules send an unknown part of the load
	}
	return need
}

func (p *Progress) isStepUnfinished() bool {
	unfinished := []record.Status{record.Running, record.Failed, record.Aborting}
	return slices.Contains(unfinished, p.State.Status) || p.State.Was == record.Running
}

// trafficAfterSteps returns the split of the traffic after the steps. It is zero if they do not show it.
func (p *Progress) trafficAfterSteps(steps []plan.Step) Capacity {
	for _, step := range slices.Backward(steps) {
		switch step.Kind {
		case plan.Share:
			return shareToPercent(step.Share)
		case plan.Close, plan.Withdraw:
			return Capacity{}.With(step.Color.Other(), Whole)
		case plan.Finish:
			return sdk.Both(Half)
		}
	}
	if p.State.RestoresSecondColor() || !p.State.Deployed && !p.State.ReturnsFirstColor() {
		return sdk.Both(Half)
	}
	return Capacity{} // an earlier release has left the channel in some state
}

// TrafficOf returns the split of new requests, rounded up. ch may be nil.
func TrafficOf(ch *sdk.Channel) Capacity {
	if ch == nil || !ch.IsActive() {
		return sdk.Both(Half)
	}
	return shareToPercent(ch.Share)
}

// shareToPercent converts traffic weights to percentages, rounded up.
func shareToPercent(share sdk.PerColor[int]) (c Capacity) {
	sum := max(1, int64(share.Blue)+int64(share.Green))
	for _, color := range sdk.Colors {
		c = c.With(color, plan.Percent((int64(share.Of(color))*int64(Whole)+sum-1)/sum))
	}
	return c
}

func maxCapacity(a, b Capacity) Capacity {
	return Capacity{Blue: max(a.Blue, b.Blue), Green: max(a.Green, b.Green)}
}

// Replicas returns the number of pods of each colour for a service that needs total pods for the
// whole load. Each colour has at least one pod, unless total is 0: it must take the messages of its
// colour, and a release needs its report. An idle channel does not route by colour, so an odd total
// is not rounded up.
func Replicas(total int32, c Capacity, isIdle bool) (n sdk.PerColor[int32]) {
	for _, color := range sdk.Colors {
		pods := int32((int64(total)*int64(c.Of(color)) + int64(Whole) - 1) / int64(Whole))
		if isIdle && color == sdk.Green {
			pods = total / 2
		}
		n = n.With(color, max(pods, min(total, 1)))
	}
	return n
}

// AwaitedColors returns the colours that must have all their pods before the present step begins.
func (p *Progress) AwaitedColors(ch *sdk.Channel) (colors []sdk.Color) {
	switch step := p.Step(); step.Kind {
	case plan.Activate:
		if !p.State.Deployed { // otherwise one colour may have code that does not start
			return sdk.Colors[:]
		}
	case plan.Open:
		return []sdk.Color{step.Color}
	case plan.Share, plan.Close, plan.Withdraw:
		for _, c := range sdk.Colors {
			if p.trafficAfterSteps(p.startedSteps()).Of(c) > TrafficOf(ch).Of(c) {
				colors = append(colors, c)
			}
		}
	}
	return colors
}
