// Package plan is for tools: it names the events that a plan can send to a webhook.
package plan

import "github.com/bluegreen-go/bluegreen/internal/control/plan"

// Event is the kind of an event in a release.
type Event = plan.Event

// The events of a release.
const (
	Begun       = plan.Begun       // the release has begun
	StepBegun   = plan.StepBegun   // a step has begun
	StepEnded   = plan.StepEnded   // a step is done; its hold time may follow
	StepFailed  = plan.StepFailed  // a step or an abort could not be done
	GateFailed  = plan.GateFailed  // a gate has failed
	AbortBegun  = plan.AbortBegun  // an abort or a rollback has begun
	AbortEnded  = plan.AbortEnded  // all traffic is on the old code
	NeedsPerson = plan.NeedsPerson // the release waits for an operator
	Finished    = plan.Finished    // the release is completed, given up or rolled back
)
