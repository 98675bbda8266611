package response

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
)

// approach moves to the next share before the step, or lets the step begin.
func (d *decider) approach() Action {
	e := ApproachEvent(d.Phase, d.Plan.First)
	color := e.Color
	switch d.Phase {
	case FirstDeployment:
		return d.endApproach()
	case FirstDrain:
		d.state.Carried = max(min(ramp.PartOf(d.Share, color), 0.5), d.Load.SecondPart) // it has always carried its half
	}
	left := d.state.Approach.Left
	if !d.state.Approach.HasBegun {
		isPassed := func(s Share) bool { return ramp.PartOf(s, color) < ramp.PartOf(d.Share, color) }
		left = slices.DeleteFunc(d.pace().Approach(d.Step, d.firstStep()), isPassed)
	}
	if len(left) == 0 {
		return d.endApproach()
	}
	d.state.Approach = Approach{HasBegun: true, Left: left[1:]}
	return d.enter(InApproach{left[0]}, e)
}

// endApproach lets the step begin. The end of an approach is stored first, so that no runner returns to its share.
func (d *decider) endApproach() Action {
	if !d.state.Approach.HasBegun || d.state.Approach.IsOver {
		return Action{Kind: Proceed}
	}
	d.state.Approach = Approach{HasBegun: true, IsOver: true}
	d.state.Current = nil
	return Action{Kind: Store}
}
