package record

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/message"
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
		return refuse(textHasStatus, s.Status.Message())
	}
	if phase := m.Step(s).Phase; phase != plan.Redeploying && phase != plan.Balancing {
		return refuse(textSecondIsOld)
	}
	return State{Status: Running, At: 1, Deployed: true}.on(witnessing), nil
}

// AfterWitness returns the state in which both colours are compared again, and an abort is possible.
func (m *Machine) AfterWitness() State {
	return State{Status: Running, At: slices.IndexFunc(m.steps, plan.Step.IsLastToAbort), Deployed: true}
}

// dismissWitness returns the state in which the second colour gets the new code again. That ends a question.
func (m *Machine) dismissWitness(s State, refuse refuseFunc) (State, error) {
	if s.Status != Running && (s.Status != Waiting || !s.IsAsking) || s.route() != forward || !m.Step(s).IsLastToAbort() {
		return refuse(textNoWitness)
	}
	return m.deployAgain(plan.Redeploying), nil
}

var textFailedWitness = message.Declare("response.failed-witness", "the old code has not come back as a witness, so %s gets the new code again: %s")

// failedWitness returns the event for a failed step of a witness. A failed drain says nothing about the old code.
func (r *Record) failedWitness(c Change) response.Event {
	second := r.First().Other()
	e := response.Event{Kind: response.Dismissed, Cause: c.Event.Cause, Color: second, Reason: textFailedWitness.New(message.Color(second), c.Why)}
	if r.Step().Kind != plan.Withdraw {
		e.Cause = cmp.Or(e.Cause, response.OldCode)
	}
	return e
}

// WitnessChange returns the index in the log of the change that has called a witness for the present code, or -1.
func (r *Record) WitnessChange() int {
	for i, c := range slices.Backward(r.Log) {
		switch {
		case c.Input == Witness:
			return i
		case c.Input == Retry && i > 0 && r.Log[i-1].Status == Aborted:
			return -1
		}
	}
	return -1
}

// ReplacesWitness reports whether the present step gives the half of a witness the new code again. The runner has
// taken that half by itself, so it must not leave it dead, and a failure there says nothing about the new code.
func (r *Record) ReplacesWitness() bool {
	return r.State.route() == forward && r.Step().Phase == plan.Redeploying && r.WitnessChange() >= 0
}

// ReasonAgainstRollback returns [response.OldCode] if the old code has just failed, or [response.Outside] if it
// suffers like the new code. It returns false if nothing speaks against a rollback.
func (r *Record) ReasonAgainstRollback() (response.Cause, bool) {
	hasHarmEnded := false
	for _, c := range slices.Backward(r.Log) {
		hasHarmEnded = hasHarmEnded || c.Event.Kind == response.Resumed || c.Event.Kind == response.LoadTest || c.Input == Continue
		switch e := c.Event; {
		case c.Input == Witness, c.Status == Aborting:
			return "", false
		case e.Cause == response.OldCode && (e.Kind == response.Dismissed || e.Kind != response.Moved && !hasHarmEnded):
			return e.Cause, true
		case e.Cause == response.Outside && !hasHarmEnded:
			return e.Cause, true
		}
	}
	return "", false
}

// CanRestore reports whether the runner can give a colour the old code, and the versions would show a failure.
func (r *Record) CanRestore() bool {
	switch {
	case r.plan.Deploy.Manual, r.MendsOutage(): // old code that was down shows nothing
		return false
	case r.plan.Deploy.Controller != nil, r.plan.IsConfigOnly():
		return true
	}
	deployed := slices.DeleteFunc(slices.Collect(maps.Keys(r.Facts.Before)), func(service string) bool {
		return !r.DeploysService(service) || r.ChangeOf(service).IsNew
	})
	isUnknown := func(service string) bool { return r.Facts.Before[service] == "" }
	return !slices.ContainsFunc(deployed, isUnknown) && slices.ContainsFunc(deployed, func(service string) bool { return r.ChangeOf(service).hasDistinctVersions() })
}

// usualDeploymentLimit returns the time after which a deployment is overdue, by those of the first colour.
func (r *Record) usualDeploymentLimit() time.Duration {
	return min(r.LongestDeployment()*3/2+minQueueTime, r.plan.Deploy.Timeout)
}

// IsDeploying reports whether the present step is a deployment that is not overdue.
func (r *Record) IsDeploying(now time.Time) bool {
	return r.Step().Kind == plan.DeployTo && now.Sub(r.Since) < r.usualDeploymentLimit()
}

// DeployTimeout returns how long the present deployment may take. A script that waits for old code that does not
// start must not keep a half dead for the whole timeout of the plan.
func (r *Record) DeployTimeout() time.Duration {
	if r.State.DeploysWitness() {
		return min(2*r.usualDeploymentLimit(), r.plan.Deploy.Timeout)
	}
	return r.plan.Deploy.Timeout
}

// StartTimeout returns how long processes may take to start after the deployer has returned. Users suffer while
// a witness is deployed, so a script that cannot restore must not use up the whole timeout.
func (r *Record) StartTimeout() time.Duration {
	if r.State.DeploysWitness() || r.ReplacesWitness() {
		return r.usualDeploymentLimit()
	}
	return r.plan.Deploy.Timeout
}

// isUnderWitness reports whether a witness is being deployed or replaced, or is compared with the code of a colour.
func (r *Record) isUnderWitness(color sdk.Color) bool {
	return color == r.First() && (r.State.DeploysWitness() || r.watch.HasWitness() || r.ReplacesWitness() && r.HasRejectedSecondColor())
}
