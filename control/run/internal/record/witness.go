package record

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A witness is the old code on the second colour, after that colour has had the new code. Its steps are the first
// ones of a rollback, and are stored as such. So a runner of an earlier version, which drops [State.Witness],
// completes the rollback.

// witnessSteps returns the steps of a rollback until the second colour is open.
func (m *Machine) witnessSteps() []plan.Step {
	steps := m.plan.Rollback()
	return steps[:1+slices.IndexFunc(steps, func(s plan.Step) bool { return s.Kind == plan.Open })]
}

// beginWitness returns the first state of a witness. It needs no activation.
func (m *Machine) beginWitness(s State, refuse refuseFunc) (State, error) {
	isInProgress := s.Status == Running || s.Status == Holding || s.Status == Waiting && !s.IsAsking
	if !isInProgress {
		return refuse("the release is %s", s.Status)
	}
	if phase := m.Step(s).Phase; phase != plan.Redeploying && phase != plan.Balancing {
		return refuse("the second colour does not have the new code")
	}
	return State{Status: Running, At: 1, Deployed: true, Rollback: true, Witness: true}, nil
}

// AfterWitness returns the state in which both colours are compared again, and an abort is possible.
func (m *Machine) AfterWitness() State {
	return State{Status: Running, At: slices.IndexFunc(m.steps, plan.Step.IsLastToAbort), Deployed: true}
}

// failWitness returns the state after a failed step of a witness. A retry gives the second colour the new code.
func (m *Machine) failWitness() State {
	s := m.deployAgain(plan.Redeploying)
	s.Status = Failed
	return s
}

// describeFailedWitness returns the reason of the stop after a failed step of a witness.
func (r *Record) describeFailedWitness(why string) string {
	harm := r.watch.Harm
	if harm != "" {
		harm += "; "
	}
	return harm + "the old code has not come back as a witness: rollback tries that again, and retry deploys the new code: " + why
}

// CanRestore reports whether the runner can give a colour the old code, and the versions would show a failure.
func (r *Record) CanRestore() bool {
	switch {
	case r.plan.Deploy.Manual, r.IsFix(): // old code that was down shows nothing
		return false
	case r.plan.Deploy.Controller != nil, r.plan.IsConfigOnly():
		return true
	}
	deployed := slices.DeleteFunc(slices.Collect(maps.Keys(r.Facts.Before)), func(service string) bool {
		return !r.DeploysService(service) || slices.Contains(r.plan.Add, service)
	})
	isUnknown := func(service string) bool { return r.Facts.Before[service] == "" }
	return !slices.ContainsFunc(deployed, isUnknown) && slices.ContainsFunc(deployed, r.hasDistinctVersions)
}

// usualDeploymentLimit returns the time after which a deployment is overdue, by those of the first colour.
func (r *Record) usualDeploymentLimit() time.Duration {
	return min(r.LongestDeployment()*3/2+minQueueTime, r.plan.Deploy.Timeout)
}

// IsDeploying reports whether the present step is a deployment that is not overdue.
func (r *Record) IsDeploying(now time.Time) bool {
	return r.Step().Kind == plan.DeployTo && now.Sub(r.Since) < r.usualDeploymentLimit()
}

// StartTimeout returns how long processes may take to start after the deployer has returned. Users suffer while
// a witness is deployed, so a script that cannot restore must not use up the whole timeout.
func (r *Record) StartTimeout() time.Duration {
	if r.State.Witness {
		return r.usualDeploymentLimit()
	}
	return r.plan.Deploy.Timeout
}

// isUnderWitness reports whether a witness is being deployed, or is compared with the code of a colour.
func (r *Record) isUnderWitness(color sdk.Color) bool {
	return color == r.First() && (r.State.Witness || r.watch.Hold.IsWitness)
}
