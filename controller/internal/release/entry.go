package release

import (
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// EntryColor returns the colour to which the load balancer of an entry sends all requests; Neutral: both.
// previous is the last result, or Neutral if that is unknown. ch and p may be nil.
//
// The balancer leaves a colour when that is drained, and does not return before the other one is drained or the
// release ends. So it stays on the old code until the new code is accepted, and an abort needs no change.
func EntryColor(ch *sdk.Channel, p *Progress, previous sdk.Color) sdk.Color {
	switch drained := ch.DrainedColor(); {
	case ch == nil || !ch.IsActive():
		return sdk.Neutral
	case drained != sdk.Neutral:
		return drained.Other()
	case !p.IsRunning():
		return previous
	}
	switch p.Step().Phase {
	case plan.Deploying, plan.Ramping, plan.Verifying, plan.Returning:
		return p.Plan.First.Other()
	case plan.Balancing, plan.Switching:
		return p.Plan.First
	}
	return previous
}
