package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
)

// After the second deployment, no old code runs that could show whether the new code causes harm. So the second
// colour gets the old code again, as a witness. The release then returns to the end of its verification, where an
// ordinary experiment compares both colours.

// witnessDelay is how long harm must last before the runner deploys a witness, or stops the release without one.
const witnessDelay = time.Minute

// hasWitness reports whether the release can still deploy a witness.
func (r *responder) hasWitness() bool {
	return r.state.MayWitness && r.seen.CanRestore && r.seen.Phase >= SecondDeployment && !r.seen.IsByHand
}

// awaitsWitness reports whether the first colour suffers too, so that a finding on the second one is not about its hosts.
func (r *responder) awaitsWitness() bool { return r.hasWitness() && r.isHarmed() }

// mayBeginWitness reports whether the witness may replace the present work. It lets a deployment end, because that
// brings the missing capacity back.
func (r *responder) mayBeginWitness() bool {
	isFinishing := r.seen.Step.Kind == plan.Finish && r.seen.Moment == Working
	return r.hasWitness() && r.seen.Moment < Asking && !r.seen.IsDeploying && !isFinishing
}

// hasHarmLasted reports whether the harm has lasted for witnessDelay, and no rush explains it. In a rush, a witness
// would take away half of the capacity.
func (r *responder) hasHarmLasted() bool {
	return r.harmTime() >= witnessDelay && r.now.Sub(r.state.Episode.RushAt) >= witnessDelay
}

// callWitness handles lasting harm while no old code runs.
func (r *responder) callWitness() Action {
	if a := r.notify(r.describeWitness()); a.Kind != Stay {
		return a
	}
	switch {
	case r.state.FindsCause && !r.hasHarmLasted():
		return Action{}
	case r.mayBeginWitness():
		return r.beginWitness()
	case r.seen.Phase == LastWatch && !r.hasWitness():
		return r.stopAtEnd()
	}
	return Action{}
}

func (r *responder) describeWitness() string {
	if !r.hasWitness() {
		return ""
	}
	return "; if that lasts, " + r.seen.Plan.First.Other().String() + " gets the old code again to show the cause"
}

func (r *responder) beginWitness() Action {
	return Action{DeployWitness, HarmText(r.harm) + "; " + r.seen.Plan.First.Other().String() + " gets the old code again, as a witness"}
}

// DuringWitness returns the state in which the second colour gets the old code.
func (s State) DuringWitness() State {
	s.MayWitness = false
	s.Hold = Hold{}
	s.Approach = Approach{}
	s.Attempts = Attempts{}
	return s
}

// AfterWitness returns the state in which the old code is open again, and gets half of the requests. before is the
// present share. The harm has its whole time again before a question.
func (s State) AfterWitness(before Share, now time.Time) State {
	s.Hold = Hold{Purpose: Experimenting, Share: equalLoad, Before: before, IsWitness: true}
	if !s.Episode.Since.IsZero() {
		s.Episode.Since = now
	}
	return s
}
