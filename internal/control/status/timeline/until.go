package timeline

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// until returns the condition that the present step waits for, and the least time until then.
func (a *account) until(present Step, users Users) (message.Message, time.Duration) {
	step := a.rec.Step()
	status := a.rec.State.Status
	isBlocked := a.Status != nil && len(a.Status.Holds) > 0
	isUntouched := a.rules == nil || a.rules.Revision == a.rec.Base
	switch {
	case a.Wait.Code() == SilentRunner.Code:
		return a.Wait, 0
	case status == record.Aborting:
		return untilDrained.New(message.Color(a.plan.First)), 0
	case a.watch.Mode().SuspendsStep():
		return a.untilExperimentEnds(), 0
	case status == record.Holding:
		return a.untilHoldEnds(present, a.Now.Sub(a.rec.Since), users)
	case !a.rec.MayBegin(a.Now) && !a.rec.MayBegin(a.rec.Since) && isUntouched:
		return untilWindow.New(), 0
	case a.WaitLeft > 0:
		return untilWaitEnds.New(a.Wait), a.WaitLeft
	case step.Kind == plan.DeployTo && a.rec.State.DeploysWitness():
		return untilWitnessRuns.New(message.Color(step.Color), a.rec.StartTimeout().Round(time.Second)), 0
	case step.Kind == plan.DeployTo:
		return untilDeployed.New(message.Color(step.Color), a.rec.DeployTimeout()), 0
	case present.IsAdded && !a.isInForce(present):
		return untilConverged.New(), 0
	case present.IsAdded && (present.Took < present.Hold || !isBlocked):
		return a.untilHoldEnds(a.withQuietWait(present), present.Took, users)
	case isBlocked:
		return untilUnblocked.New(fleet.Explain(a.Status.Holds[0])), 0
	case step.IsLastToAbort() && isUntouched && a.rec.LongestWaitForRequests() > 0:
		return a.untilHoldEnds(a.withQuietWait(Step{}), 0, users)
	case step.Kind == plan.Close, step.Kind == plan.Withdraw:
		return untilDrained.New(message.Color(step.Color)), 0
	case isUntouched && (len(step.During) > 0 || len(step.Before) > 0):
		return a.untilHoldEnds(Step{}, 0, users)
	}
	return untilConverged.New(), 0
}

// withQuietWait returns the watch before the last drain with the time for which the gate may wait for quiet and untried services.
func (a *account) withQuietWait(watch Step) Step {
	if a.rec.Step().IsLastToAbort() {
		watch.MaxHold = a.rec.LongestWaitForRequests()
	}
	return watch
}

// isInForce reports whether the rules have the share of an added step.
func (a *account) isInForce(added Step) bool {
	if a.watch.Mode() == response.Approaching {
		return a.rules == nil || a.rules.Share == a.watch.AddedShare()
	}
	step := a.rec.Step()
	isLogged := added.Hold == 0
	return isLogged || added.Title == watchTitle(step, response.Before) || added.Title == watchTitle(step, response.After)
}

func (a *account) untilHoldEnds(s Step, held time.Duration, users Users) (message.Message, time.Duration) {
	switch {
	case held < s.Hold:
		return untilHeld.New(s.Hold), s.Hold - held
	case a.Health != nil && len(a.Health.Findings) > 0:
		return untilSuspicionEnds.New(a.Health.Findings[0].Service), 0
	case users.Suffer():
		return untilRecovered.New(), 0
	case held < s.MaxHold:
		return untilEnoughRequests.New(s.MaxHold), 0
	}
	return untilGatesPass.New(), 0
}

func (a *account) untilExperimentEnds() message.Message {
	switch a.watch.Mode() {
	case response.Resuming, response.Dismissing:
		return untilConverged.New()
	case response.Sparing:
		return untilRecovered.New()
	}
	switch a.watch.Experiment().Suspect {
	case response.Rush:
		return untilRushEnds.New()
	case response.Load, response.Outside, response.Shared:
		return untilRecovered.New()
	}
	if a.Health != nil && len(a.Health.Findings) > 0 {
		return untilSuspicionEnds.New(a.Health.Findings[0].Service)
	}
	return untilCompared.New()
}
