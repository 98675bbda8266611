package record

import (
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Watch returns the stored state of the response.
func (r *Record) Watch() monitor.State { return r.watch }

// WithMeasurementsOf returns a copy of the record with what a runner has measured since its last change.
func (r *Record) WithMeasurementsOf(known monitor.State) *Record {
	measured := *r
	measured.watch = r.watch.WithMeasurementsOf(known)
	measured.watch.Carried = max(r.watch.Carried, known.Carried)
	return &measured
}

// HealthGate returns the plan's first gate with [plan.Health], or nil. It watches the steps outside [plan.Step.During].
func (r *Record) HealthGate() *plan.Gate {
	if i := slices.IndexFunc(r.plan.Gates, func(g plan.Gate) bool { return g.Health != nil }); i >= 0 {
		return &r.plan.Gates[i]
	}
	return nil
}

// Moment returns the moment of a runner that does not wait for the response.
func (r *Record) Moment() response.Moment {
	switch s := r.State; {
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

// WatchPhase returns the row of [response.Table] that applies now.
func (r *Record) WatchPhase() response.Phase {
	step := r.Step()
	switch phase := response.PhaseOf(step); {
	case phase == response.Return && r.ReturnsOnTrial():
		return phase
	case r.State.Over(), r.State.isGoingBack(), r.HealthGate() == nil:
		return response.Unwatched
	case r.State.DeploysWitness():
		return response.SecondDeployment
	case len(step.During) > 0:
		return phase
	case phase == response.Ramp, phase == response.FullLoad:
		return response.Unwatched
	case phase == response.FirstDrain && (r.State.Deployed || r.MendsOutage()): // the colour must not get its share back
		return response.FirstDeployment
	default:
		return phase
	}
}

// TriesSecondColor reports whether the second colour is compared with the first.
func (r *Record) TriesSecondColor() bool {
	return r.WatchPhase() == response.SecondColor && r.watch.Traffic > 0
}

// triesHosts reports whether a colour is on trial with the code that the other one has: the second, or a returning one.
func (r *Record) triesHosts() bool { return r.TriesSecondColor() || r.WatchPhase() == response.Return }

// ComparingGates returns the gates that compare the colours now, without the overridden ones.
func (r *Record) ComparingGates() (gates []plan.Gate) {
	if r.WatchPhase() == response.Unwatched {
		return nil
	}
	for _, i := range r.Step().During {
		gates = append(gates, r.plan.Gates[i])
	}
	if r.triesHosts() {
		g := *r.HealthGate()
		g.Health = settingsForSecondColor(g.Health)
		gates = append(gates, g)
	}
	return slices.DeleteFunc(gates, func(g plan.Gate) bool { return r.IsOverridden(g.Name) })
}

// settingsForSecondColor tolerates more slowness. The code has passed, and the hosts may always have been slower.
func settingsForSecondColor(h *plan.Health) *plan.Health {
	loose := *h
	loose.Tolerance = baseline.Loosen(h.ToleranceOf(""))
	loose.Services = map[string]plan.Tolerance{}
	for service := range h.Services {
		loose.Services[service] = baseline.Loosen(h.ToleranceOf(service))
	}
	return &loose
}

// IsOverridden reports whether an operator has disabled the gate for the present step.
func (r *Record) IsOverridden(gate string) bool {
	return slices.ContainsFunc(r.Overrides, func(o Overridden) bool { return o.Gate == gate })
}

// colorOnTrial returns [sdk.Release.Trial]: the colour with prompt reports and the brake.
func (r *Record) colorOnTrial() sdk.Color {
	switch {
	case r.watch.Mode() == response.Witnessing:
		return r.First().Other()
	case r.SparedColor() != sdk.Neutral:
		return r.SparedColor()
	case slices.ContainsFunc(r.Step().During, func(i int) bool { return !r.IsOverridden(r.plan.Gates[i].Name) }):
		return r.First()
	case len(r.ComparingGates()) > 0:
		return r.WatchedPlan().First.Other()
	case r.WatchPhase() == response.FirstDrain && (r.watch.Mode().HasOwnShare() || r.Step().Hold > 0):
		return r.First().Other()
	}
	return sdk.Neutral
}

// crossingServices returns store.Course.MayCross. A finding against the new code justifies calls between the old and
// the new code. Other moves bypass only the services that the release does not deploy.
func (r *Record) crossingServices() func(service string) bool {
	all := func(string) bool { return true }
	unchanged := func(service string) bool { return !r.DeploysService(service) }
	abortsNewCode := r.State.Status == Aborting && r.State.Deployed
	switch {
	case r.State.route() == turningBack && abortsNewCode:
		return func(service string) bool { return !r.ChangesService(service) }
	case r.State.route() != forward:
		return nil
	case abortsNewCode && r.Conviction() != "":
		return all
	case abortsNewCode, r.watch.TakesStepBack():
		return unchanged
	case r.watch.Mode().SuspendsStep():
		return all
	}
	return nil
}

// updateWatch sets the state of the response after an input. before is the record without its change.
func (r *Record) updateWatch(before *Record, in Input, now time.Time) {
	switch {
	case r.State.Status == Aborting: // the abort may still turn out to be too late
		r.watch.BeginAbort()
	case r.State.isGoingBack() && (in == Rollback || r.WatchPhase() != response.Return):
		r.watch.EndAbort()
	case in == Done && r.WatchPhase() == response.Return:
		r.watch.Overload = r.timeBeforeReturn()
	case in == Suspend:
		r.watch.Suspend()
	case in == Witness:
		r.watch.DeployWitness()
	case in == Done && before.State.DeploysWitness() && r.State.route() != witnessing:
		r.watch.OpenWitness(r.plan, now)
	case in == Continue && before.State.IsAsking:
		r.watch.Accept()
	case in == Retry:
		r.watch.Retry()
	case in == Done && before.Step().Phase == plan.Redeploying:
		r.watch.EndSecondDeployment()
	case in == Elapsed:
		r.watch.EndHold(before.Step().Hold, now)
	}
	if r.State.At != before.State.At {
		r.watch.EndStep()
	}
	hadLessTraffic := before.watch.Mode() == response.FallingBack || before.watch.Mode() == response.Avoiding || before.watch.WithholdsShare()
	if in == Shift && hadLessTraffic && r.State.Status == Holding {
		r.Since = now // the hold of the step begins again
	}
	if in == Dismiss || in == Retry && before.conditions().redeploysSparedColor(before.State) {
		r.watch.RedeploySecondColor()
		r.Reject(r.First().Other())
	}
}

// testsLoad reports whether shares of the runner or of the plan lead up to the first drain.
func (r *Record) testsLoad() bool {
	return r.WatchPhase() == response.FirstDrain && (r.watch.Mode().HasOwnShare() || len(r.plan.Drain.Steps) > 0)
}

// SparedColor returns the colour whose processes have lost their traffic, or [sdk.Neutral].
func (r *Record) SparedColor() sdk.Color { return r.watch.Spared() }

// hasFailedLoadTest reports whether the first drain was taken back, and has not begun again.
func (r *Record) hasFailedLoadTest() bool {
	return r.WatchPhase() == response.FirstDrain && r.watch.HasRestoredFirstColor()
}

// AddVerdict returns a change with the state of the response and the last answer of the gate health.
func (r *Record) AddVerdict(c Change, watch monitor.State, health verdict.Answer) Change {
	c.watch = &watch
	misleads := (!watch.Harm.IsZero() || watch.Episode.Exists()) && HealthState(health) == verdict.Healthy // two colours that fail alike pass their comparison
	if !r.comparesSameCode() && !misleads {
		c.Health = health.Text
		c.HealthState = HealthState(health)
	}
	if c.Input == Ask {
		c.Asked = strings.Join(watch.Asked, "\n")
	}
	return c
}

// comparesSameCode reports whether a verdict is about the hosts of a colour, because both colours have the same code.
func (r *Record) comparesSameCode() bool {
	return r.Step().Phase == plan.Balancing || r.Step().Phase == plan.Returning
}

// HealthState returns the state of the verdict behind an answer; "" if it has none.
func HealthState(a verdict.Answer) verdict.State {
	if a.Health == nil {
		return ""
	}
	return a.Health.State
}

// LastVerdict returns the last text of the gate health in the log, or zero if the code that is deployed
// now has none. If users fared worse than before the release at the last change, it says that instead.
func (r *Record) LastVerdict() message.Message {
	if !r.watch.Harm.IsZero() && !r.State.Over() && !r.State.isGoingBack() {
		return r.watch.Harm
	}
	return LastVerdictIn(r.Log)
}

// finalVerdict returns the verdict with which the release ends. It adds the number of failed requests.
func (r *Record) finalVerdict() message.Message {
	ended := slices.IndexFunc(r.Log, func(c Change) bool { return c.Status == Completed })
	return r.watch.Summary(LastVerdictIn(r.Log[ended+1:]).Whole()) // a rollback does not repeat the summary of the release
}

// LastVerdictIn returns the last verdict in a log on the code that is deployed at its end. Good news or a lack of
// evidence from before a witness, an abort or a rollback is outdated, so the result is zero then.
func LastVerdictIn(log []Change) message.Message {
	isInDoubt := false
	for i, c := range slices.Backward(log) {
		isInDoubt = isInDoubt || slices.Contains([]Input{Witness, Abort, Rollback}, c.Input) || c.Event.Kind == response.Stopped || c.Event.Cause == response.Processes
		switch {
		case isInDoubt && (c.HealthState == verdict.Healthy || c.HealthState == verdict.NoEvidence || c.Status == Completed):
			return message.Message{}
		case !c.Health.IsZero():
			return c.Health
		case c.Input == Retry && i > 0 && log[i-1].Status == Aborted:
			return message.Message{}
		}
	}
	return message.Message{}
}

// LastChance is the warning for [Record.IsLastChanceToAbort]. It is true before and after the last confirmation.
const LastChance = "last chance to abort: the old code will be replaced as soon as the new code is accepted"

// IsLastChanceToAbort reports whether the release can still be aborted, and no later step waits for an
// operator before the old code is replaced.
func (r *Record) IsLastChanceToAbort() bool {
	if r.State.ReturnsFirstColor() || r.State.Over() || r.State.isInAbort() || r.State.Status == Failed || r.watch.HasWitness() {
		return false
	}
	steps := r.Machine().Steps(r.State)[r.State.At:]
	last := slices.IndexFunc(steps, plan.Step.IsLastToAbort)
	isNear := steps[0].Manual || steps[0].Phase == plan.Verifying
	return last >= 0 && isNear && !slices.ContainsFunc(steps[1:last+1], func(s plan.Step) bool { return s.Manual })
}

// Conviction returns the reason for which a gate has aborted the code that the release has deployed last; "" if none has.
// It also returns "" if the colour has then done worse with the old code too.
func (r *Record) Conviction() string {
	for i, c := range slices.Backward(r.Log) {
		switch {
		case c.failsTrial():
			return ""
		case c.Input == GateBad && c.Status == Aborting:
			return c.Why.String()
		case c.Input == Retry && i > 0 && r.Log[i-1].Status == Aborted:
			return ""
		}
	}
	return ""
}

// IsReasonAVerdict reports whether [State.Why] is a verdict of the gate health.
func (r *Record) IsReasonAVerdict() bool {
	return r.State.Why != "" && slices.ContainsFunc(r.Log, func(c Change) bool {
		isConviction := c.Input == GateBad && c.HealthState == verdict.Worse
		return c.Why.String() == r.State.Why && (c.Input == Ask || isConviction)
	})
}
