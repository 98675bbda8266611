package decision

import (
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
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

// minComparedShare is the least share of the old code in a comparison. A witness that is still on trial may have less.
const minComparedShare = Whole * 15 / 100

// PlainCallerColor returns the colour to which a Service sends the callers without the SDK; Neutral: both. ch and
// p may be nil.
//
// A Service has no weights, and the called process passes no request on. So these callers stay on the old code,
// which has all replicas, until it has no share. They reach the new code in its verification.
func PlainCallerColor(ch *sdk.Channel, p *Progress) sdk.Color {
	if ch == nil || !ch.IsActive() {
		return sdk.Neutral
	}
	if p.IsRunning() && ch.Share.Blue > 0 && ch.Share.Green > 0 {
		switch p.Step().Phase {
		case plan.Ramping:
			return p.Plan.First.Other()
		case plan.Verifying: // after a finding, the runner compares the colours, and these may be the only callers
			if old := TrafficOf(ch).Of(p.Plan.First.Other()); old >= minComparedShare && old <= Half {
				return sdk.Neutral
			}
		case plan.Balancing: // both colours have the same code, and only the pods for their share
			return sdk.Neutral
		}
	}
	for _, color := range sdk.Colors {
		if ch.Share.Of(color) > ch.Share.Of(color.Other()) {
			return color
		}
	}
	return sdk.Neutral
}
