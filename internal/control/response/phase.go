package response

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// Phase is a part of a release with its own row in [Table].
type Phase int

// The phases, in their order.
const (
	Unwatched Phase = iota
	FirstDrain
	FirstDeployment
	Ramp
	FullLoad
	SecondDeployment
	SecondColor
	LastWatch
	// Return is the trial of the first colour in a rollback that the runner has begun. The plan of its [Situation] has the
	// colours swapped, so all rules treat the returning colour as the second one.
	Return
)

// PhaseOf returns the phase of a step, if the release watches that step.
func PhaseOf(step plan.Step) Phase {
	switch {
	case step.Kind == plan.Activate:
		return Unwatched
	case step.Kind == plan.Finish:
		return LastWatch
	case step.Kind == plan.Open && step.Phase == plan.Ramping:
		return FirstDeployment
	case step.Kind == plan.Open:
		return SecondDeployment
	}
	return map[plan.Phase]Phase{
		plan.Draining: FirstDrain, plan.Deploying: FirstDeployment, plan.Ramping: Ramp,
		plan.Verifying: FullLoad, plan.Redeploying: SecondDeployment, plan.Balancing: SecondColor, plan.Returning: Return,
	}[step.Phase]
}

// Moment says what the runner is doing.
type Moment int

// The moments.
const (
	Before  Moment = iota // it waits to begin the operation of the step
	Working               // it checks gates, waits for a time window or executes the operation
	After                 // it waits to end the step
	Holding               // it holds the step, as the plan says
	Waiting               // an operator must start the next step
	Asking                // an operator must decide on findings
	Halted                // the release is paused or has failed
)

// AwaitsResponse reports whether the runner waits for [Proceed].
func (m Moment) AwaitsResponse() bool { return m == Before || m == After }

// WaitsBefore reports whether the runner must get [Proceed] before the operation of a step.
func WaitsBefore(step plan.Step) bool {
	return slices.Contains([]plan.Kind{plan.Share, plan.Promote, plan.Close, plan.Finish}, step.Kind)
}

// WaitsAfter reports whether the runner must get [Proceed] after the operation of a step. The verdict then rests on
// the reports that the step has caused, and so includes the last seconds.
func WaitsAfter(step plan.Step) bool { return step.IsLastToAbort() || EndsBalance(step) }

// EndsBalance reports whether a step gives the second colour, or a returning one, its half.
func EndsBalance(step plan.Step) bool {
	phase := PhaseOf(step)
	return (phase == SecondColor || phase == Return) && step.Share.Blue == step.Share.Green
}
