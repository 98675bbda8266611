package response

import (
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// A closed gate loses runs if a lock or a scheduler selects its process. That cause is known, so no experiment looks
// for it. A release that waited for an operator would keep the gates closed, so it stops only where it can open them.

var (
	textGateFirst = message.Declare("response.gate-first", "take the job's lock inside its job.Gate, or let its scheduler check Gate.Open")
	textLosesRuns = message.Declare("response.loses-runs", "%s. Nothing was deployed, and %s has its work back; %s. To accept the loss, override the gate health and retry")
	textLossLasts = message.Declare("response.loss-lasts", "this continues until the release ends")
)

// reactToLostRuns takes the load test back if a job loses runs in it. At any other time, it tells people once.
func (d *decider) reactToLostRuns() Action {
	loss := d.Findings.First(finding.LostRuns)
	isLoadTest := d.Phase == FirstDrain && d.state.Mode() == Approaching
	switch {
	case !loss.Exists(), d.IsOverridden:
		return Action{}
	case d.state.Mode() == Stopping, d.state.TakesDrainBack():
		return Action{}
	case isLoadTest && d.mayChangeShare():
		return d.takeDrainBack(ClosedGate, message.Join(loss.Text, textDrainTakenBack.New()), loss.Text)
	case d.state.Told.LostRuns:
		return Action{}
	}
	d.state.Told.LostRuns = true
	return Action{Tell, Event{Cause: ClosedGate, Reason: message.Join(DescribeHarm(loss.Text), textLossLasts.New(), textGateFirst.New())}}
}
