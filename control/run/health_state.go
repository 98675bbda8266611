package run

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/baseline"
	"github.com/bluegreen-go/bluegreen/control/internal/response"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// healthGate returns the plan's first gate with [plan.Health], or nil. It watches the steps outside [plan.Step.During].
func (r *Record) healthGate() *plan.Gate {
	if i := slices.IndexFunc(r.plan.Gates, func(g plan.Gate) bool { return g.Health != nil }); i >= 0 {
		return &r.plan.Gates[i]
	}
	return nil
}

// isGoingBack reports whether the release leaves the new code, or has left it.
func (s State) isGoingBack() bool {
	return s.Back || s.IsRollback() || s.Status == Aborting || s.Status == Aborted
}

// moment returns the moment of a runner that does not wait for the response.
func (s State) moment() response.Moment {
	switch {
	case s.Status == Holding:
		return response.Holding
	case s.Status == Waiting && s.IsAsking:
		return response.Asking
	case s.Status == Waiting:
		return response.Waiting
	case s.Status == Paused, s.Status == Failed:
		return response.Halted
	}
	return response.Working
}

// watchPhase returns the column of [response.Table] that applies now.
func (r *Record) watchPhase() response.Phase {
	step := r.Step()
	switch phase := response.PhaseOf(step); {
	case r.State.Over(), r.State.isGoingBack(), r.healthGate() == nil:
		return response.Unwatched
	case len(step.During) > 0:
		return phase
	case !r.watch.WatchesAllSteps, phase == response.Ramp, phase == response.FullLoad:
		return response.Unwatched
	case phase == response.FirstDrain && (r.State.Deployed || r.isFix()): // the colour must not get its share back
		return response.FirstDeployment
	default:
		return phase
	}
}

// triesSecondColor reports whether the second colour is compared with the first.
func (r *Record) triesSecondColor() bool {
	return r.watchPhase() == response.SecondColor && r.watch.Traffic > 0
}

// comparingGates returns the gates that compare the colours now, without the overridden ones.
func (r *Record) comparingGates() (gates []*comparingGate) {
	if r.watchPhase() == response.Unwatched {
		return nil
	}
	for _, i := range r.Step().During {
		gates = append(gates, &comparingGate{Gate: r.plan.Gates[i]})
	}
	if r.triesSecondColor() {
		g := *r.healthGate()
		g.Health = settingsForSecondColor(g.Health)
		gates = append(gates, &comparingGate{Gate: g})
	}
	return slices.DeleteFunc(gates, func(g *comparingGate) bool { return r.isOverridden(g.Name) })
}

// settingsForSecondColor tolerates more slowness. The code has passed, and the hosts may always have been slower.
func settingsForSecondColor(h *plan.Health) *plan.Health {
	loose := *h
	loose.Tolerance, loose.Services = baseline.Loosen(h.ToleranceOf("")), map[string]plan.Tolerance{}
	for service := range h.Services {
		loose.Services[service] = baseline.Loosen(h.ToleranceOf(service))
	}
	return &loose
}

// colorOnTrial returns [sdk.Release.Trial]: the colour with prompt reports and the brake.
func (r *Record) colorOnTrial() sdk.Color {
	switch {
	case slices.ContainsFunc(r.Step().During, func(i int) bool { return !r.isOverridden(r.plan.Gates[i].Name) }):
		return r.First()
	case len(r.comparingGates()) > 0:
		return r.First().Other()
	case r.watchPhase() == response.FirstDrain && (r.watch.Hold.Purpose != "" || r.Step().Hold > 0):
		return r.First().Other()
	}
	return sdk.Neutral
}

// updateWatch sets the state of the response after an input. before is the record without its change.
func (r *Record) updateWatch(before *Record, in Input, now time.Time) {
	switch {
	case r.State.Status == Aborting: // the abort may still turn out to be too late
		r.watch.Hold, r.watch.StopReason = response.Hold{}, ""
	case r.State.isGoingBack():
		r.watch = r.watch.AfterAbort()
	case in == Continue && before.State.IsAsking:
		r.watch = r.watch.AfterAcceptance()
	case in == Retry:
		r.watch = r.watch.AfterRetry()
	case in == Done && before.Step().Phase == plan.Redeploying:
		r.watch = r.watch.AfterSecondDeployment()
	case in == Elapsed:
		r.watch = r.watch.AfterHold(before.Step().Hold, now)
	}
	if r.State.At != before.State.At {
		r.watch = r.watch.AfterStep()
	}
	if in == Shift && before.watch.Hold.Purpose == response.FallingBack && r.State.Status == Holding {
		r.Since = now // the hold of the step begins again
	}
	if second := r.First().Other(); r.watch.Hold.Purpose == response.Withdrawing {
		r.Code = r.Code.With(second, r.Code.Of(second).rejected())
	}
}

// hasRejectedSecondColor reports whether the second colour has failed with the new code, and needs another deployment.
func (r *Record) hasRejectedSecondColor() bool {
	return r.hasPassedVerification() && !r.State.IsRollback() && r.Code.Of(r.First().Other()).IsRejected
}

// hasFailedLoadTest reports whether the first drain was taken back, and the release has stopped.
func (r *Record) hasFailedLoadTest() bool {
	return r.watchPhase() == response.FirstDrain && r.watch.StopReason != "" && !r.watch.RestoredAt.IsZero()
}
