package job

import (
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// colorLanePrefix cannot occur in the name of a lane. Earlier versions ignore a run in a lane that does not exist.
const colorLanePrefix = "@"

// LaneOfColor returns the value of [Note].Lane that requests a run on one colour of the baseline. Like a run in a
// lane, it does not replace a scheduled run. The colour must be open, and needs no share.
func LaneOfColor(c sdk.Color) string { return colorLanePrefix + c.String() }

// ColorOfLane returns the argument of [LaneOfColor], or [sdk.Neutral] for any other text.
func ColorOfLane(lane string) sdk.Color {
	for _, c := range sdk.Colors {
		if lane == LaneOfColor(c) {
			return c
		}
	}
	return sdk.Neutral
}

// acceptsRequestedRuns reports whether a colour may start a run that an operator has requested on it.
func acceptsRequestedRuns(rules *sdk.Rules, service string, color sdk.Color) bool {
	ch := rules.ActiveChannel(service)
	return rules.StageOf(service, color) >= sdk.Consuming || ch != nil && ch.Standby == color
}

// reconcileRequestedRun opens the gate while a run that was requested on this colour can start or is active. It
// returns the delay until the next check; 0 means to wait for a change.
func (j *Job) reconcileRequestedRun() (next time.Duration) {
	isRequested := false
	if due := j.laneTrigger(); ColorOfLane(due.lane) != sdk.Neutral {
		next = max(0, due.at.Add(j.startDeadline()).Sub(j.cfg.now()))
		isRequested = next > 0 || j.gate.hasRequestedRun.Load() && j.Status().Running > 0
	}
	if j.gate.hasRequestedRun.Swap(isRequested) != isRequested {
		j.gate.client.Recheck()
	}
	return next
}

// opensBeforeStageFull reports whether the share or an operator gives the gate's job work on this colour.
func (g *Gate) opensBeforeStageFull(rules *sdk.Rules) bool {
	id := g.identity
	return rampOf(rules, id.Service, g.name).includes(Member{Color: id.Color, Lane: id.Lane}) ||
		g.hasRequestedRun.Load() && acceptsRequestedRuns(rules, id.Service, id.Color)
}
