package record

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// RollbackWay says how a rollback begins. [Record.ChooseRollback] finds it from the processes.
type RollbackWay int

// The ways of a rollback.
const (
	byState       RollbackWay = iota // the processes change nothing, or were not read
	byAbort                          // the second colour still has the old code, although its turn has begun
	restoreSecond                    // both colours get the old code, and the second colour begins
	restoreFirst                     // both colours get the old code, and the first colour begins
)

// rollback accepts a rollback in every state in which it has something to do. It continues a rollback
// that has stopped.
func (m *Machine) rollback(s State, c Conditions, refuse refuseFunc) (State, error) {
	way := c.Rollback
	if s.route().restoresSecond() || !s.Deployed { // these states have only one way back
		way = byState
	}
	switch {
	case s.IsAbandoned:
		return refuse(textAbandoned, m.plan.Release)
	case s.Status == GivenUp:
		return refuse(textAlreadyOld, m.plan.Release)
	case way == restoreSecond:
		return m.redeployBoth(m.plan.First.Other(), ""), nil
	case way == restoreFirst:
		return m.redeployBoth(m.plan.First, ""), nil
	case way == byAbort && !s.Over() && !s.isInAbort() && m.Step(s).Phase == plan.Redeploying:
		return State{Status: Aborting, At: s.At, Deployed: true}.on(turningBack), nil
	case s.IsRollback() && s.Status != Failed && s.Status != Paused && !c.IsOnTrial: // an operator ends the trial
		return refuse(textAlreadyRollingBack)
	case s.route() == witnessing:
		return m.redeployBoth(m.plan.First.Other(), ""), nil
	case s.route().restoresSecond():
		s.Status = Running
		s.Was = ""
		return s, nil
	case s.Status == Aborting:
		return s.on(s.route().hurried()), nil
	case s.Status == Aborted:
		return m.turnBack(s, State{Status: Running, Deployed: s.Deployed}.on(returningAtOnce), c), nil
	case s.route().returnsFirst():
		s.Status = Running
		s.Was = ""
		return s.on(s.route().hurried()), nil
	case s.Status == Completed, m.Step(s).Phase == plan.Redeploying, m.Step(s).Phase == plan.Balancing:
		return m.redeployBoth(m.plan.First.Other(), ""), nil
	case !s.Deployed && m.Step(s).Kind == plan.Activate: // the channel has not changed yet
		return m.turnBack(s, m.finishUnchanged().on(returningAtOnce), c), nil
	case !s.Deployed: // both colours have the old code
		return m.turnBack(s, State{Status: Running}.on(returningAtOnce), c), nil
	}
	return State{Status: Aborting, At: s.At, Deployed: true}.on(turningBack), nil
}

// redeployBoth returns the first state of a rollback that restores one colour, and then the other.
func (m *Machine) redeployBoth(lead sdk.Color, why string) State {
	s := State{Status: Running, Deployed: true, Why: why}
	if lead == m.plan.First {
		return s.on(restoringReversed)
	}
	return s.on(restoring)
}

// withoutDelays removes gates, holds and confirmations from the steps. A manual deployment still waits.
func withoutDelays(steps []plan.Step) []plan.Step {
	for i, s := range steps {
		steps[i] = plan.Step{Phase: s.Phase, Kind: s.Kind, Color: s.Color, Share: s.Share, Manual: s.Kind == plan.Person}
	}
	return steps
}

// ChooseRollback prepares the record for the input [Rollback]. It chooses an abort while the second
// colour can serve with the old code, and otherwise the deployment of both colours. It does no I/O.
func (r *Record) ChooseRollback(st *store.Status) {
	r.RecordPatches(st)
	r.RecordDownOnWayBack(st)
	if r.State.route().restoresSecond() || !r.State.Deployed {
		return
	}
	phase := r.Step().Phase
	lost := r.ServicesWithoutOldCode(st)
	if !r.State.route().skipsDelays() && r.mayBeReconnecting(st, lost) { // the abort waits for them
		r.awaitedServices = lost
		lost = nil
	}
	isAborted := r.State.isInAbort()
	r.whyNoAbort = r.whyRollbackMustDeploy(st, lost)
	switch {
	case phase == plan.Redeploying && !isAborted && r.whyNoAbort.IsZero():
		r.rollbackWay = byAbort
	case len(lost) > 0, phase == plan.Balancing, phase == plan.Redeploying && !isAborted:
		r.rollbackWay = restoreSecond
		if r.leastUsefulColor(st) == r.First() {
			r.rollbackWay = restoreFirst
		}
		for _, color := range sdk.Colors {
			code := r.Code.Of(color)
			for _, service := range slices.Concat(lostServices(st, color), r.DownServices(st, color, nil)) {
				if !slices.Contains(code.Unknown, service) && !r.StaysDown(service, OldCode) {
					code.Unknown = append(slices.Clip(code.Unknown), service)
				}
			}
			r.Code = r.Code.With(color, code)
		}
	}
}

// RollbackChoice returns why the last [Record.ChooseRollback] must deploy first, and the services whose old code
// it expects to reconnect. isRerouted means that it has found a way that the state alone does not show.
func (r *Record) RollbackChoice() (whyNoAbort message.Message, awaited []string, isRerouted bool) {
	return r.whyNoAbort, r.awaitedServices, r.rollbackWay != byState
}

// ServicesWithoutOldCode returns the services that the second colour lacks to take all traffic. It is empty
// if an abort can bypass them all: to deploy them first would keep all users on the new code.
func (r *Record) ServicesWithoutOldCode(st *store.Status) []string {
	second := r.First().Other()
	lost := lostServices(st, second)
	if len(st.Processes) == 0 && !r.State.route().skipsDelays() { // without any report, an abort is tried first
		return lost
	}
	lost = append(lost, Without(r.DownServices(st, second, nil), slices.AppendSeq(slices.Clone(lost), maps.Keys(r.Facts.Down)))...)
	if r.mayBypass(st.Channel, lost) {
		return nil
	}
	return lost
}

// mayBypass reports whether the first colour can answer the calls to some services, while the old code gets all requests.
func (r *Record) mayBypass(ch *sdk.Channel, services []string) bool {
	areBothIn := ch.StageOf(sdk.Blue) != sdk.Out && ch.StageOf(sdk.Green) != sdk.Out
	hasBothCodes := r.State.Deployed && !r.State.route().returnsFirst() && !r.HasPassedVerification()
	return areBothIn && hasBothCodes && ch.WhenEmpty != sdk.Fail && !slices.ContainsFunc(services, r.ChangesService)
}

// mayBeReconnecting reports whether a rollback should wait for services without old code: each has a missing
// process, and the first colour serves meanwhile. To deploy them would send all traffic to the new code first.
func (r *Record) mayBeReconnecting(st *store.Status, lost []string) bool {
	isGone := func(service string) bool {
		return !slices.ContainsFunc(st.Holds, func(b fleet.Blocker) bool {
			return b.Kind == fleet.KindMissing && b.Service == service && b.Color == r.First().Other()
		})
	}
	return !r.State.route().returnsFirst() && st.Channel.StageOf(r.First()) != sdk.Out && !slices.ContainsFunc(lost, isGone)
}

// whyRollbackMustDeploy says why the second colour cannot take all traffic at once; zero if it can. lost lists
// the services that it has no process of.
func (r *Record) whyRollbackMustDeploy(st *store.Status, lost []string) message.Message {
	switch second, phase := r.First().Other(), r.Step().Phase; {
	case phase == plan.Balancing, phase == plan.Redeploying && r.HasRejectedSecondColor():
		return obstacleBothNew.New()
	case len(lost) > 0:
		return r.DescribeLostOldCode(lost[0])
	case phase != plan.Redeploying:
		return message.Message{}
	case !st.Unreadable.IsZero():
		return obstacleOldCodeUnknown.New(st.Unreadable)
	case st.Channel.StageOf(second) == sdk.Out:
		return r.whyOldCodeCannotServe(st, second)
	}
	return message.Message{}
}

// DescribeLostOldCode returns the reason why the second colour cannot take all traffic.
func (r *Record) DescribeLostOldCode(service string) message.Message {
	return obstacleOldServiceGone.New(message.Color(r.First().Other()), service)
}

// RecordDownOnWayBack records the services that are down, and that the way back cannot mend.
func (r *Record) RecordDownOnWayBack(st *store.Status) {
	if !st.Unreadable.IsZero() {
		return
	}
	down := map[string]string{}
	for _, color := range sdk.Colors {
		other := r.ServiceVersions(st, color.Other())
		for _, service := range r.DownServices(st, color, nil) {
			_, runsElsewhere := other[service]
			isUnrelated := !r.State.Deployed || !r.ChangesService(service) && !runsElsewhere
			if isUnrelated || r.StaysDown(service, r.Code.Of(color).Runs) {
				down[service] = r.ChangeOf(service).From
			}
		}
	}
	r.Facts.Down = down
}

// leastUsefulColor returns the colour that users miss least while it gets the old code.
func (r *Record) leastUsefulColor(st *store.Status) sdk.Color {
	ch := st.Channel
	first := r.First()
	second := r.First().Other()
	switch {
	case ch.StageOf(second) == sdk.Out:
		return second
	case ch.StageOf(first) == sdk.Out, ch.Zero != nil && ch.Zero.Color == first, r.SparedColor() == first:
		return first
	case len(r.DownServices(st, first, nil)) > len(r.DownServices(st, second, nil)):
		return first
	}
	return second
}

// RewindToLastShare lets a failed release continue with the step that gives the share on which the failed step
// builds, if an emergency stop has taken that share away.
func (r *Record) RewindToLastShare(ch *sdk.Channel) {
	failed := r.Step()
	buildsOnShare := failed.Kind == plan.Finish || failed.Phase == plan.Verifying && failed.Kind != plan.Share
	if r.State.Status != Failed || !buildsOnShare || !ch.IsActive() {
		return
	}
	for i, step := range slices.Backward(r.machine.Steps(r.State)[:r.State.At]) {
		if step.Kind != plan.Share {
			continue
		}
		if slices.ContainsFunc(sdk.Colors[:], func(c sdk.Color) bool { return step.Share.Of(c) > 0 && ch.StageOf(c) == sdk.Registered }) {
			r.MarkOriginalsWritten()
			r.State.At = i
		}
		return
	}
}
