package record

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrIllegal is wrapped by the error for an input that the present state does not accept.
var ErrIllegal = message.Declare("release.illegal", "not allowed in the current state").NewError()

// Machine defines the legal inputs and the next states of a release. It is immutable.
type Machine struct {
	plan  *plan.Plan
	steps []plan.Step
}

// New returns the machine of a plan.
func New(p *plan.Plan) *Machine { return &Machine{plan: p, steps: p.Steps()} }

// Begin returns the first state of a release.
func (m *Machine) Begin() State { return State{Status: Running} }

// Steps returns the steps of the plan, or those of the way back or the rollback if the state is in
// one of them.
func (m *Machine) Steps(s State) []plan.Step {
	switch s.route() {
	case witnessing:
		return m.witnessSteps()
	case restoring:
		return m.plan.Rollback()
	case restoringReversed:
		p := *m.plan
		p.First = p.First.Other()
		return p.Rollback()
	case returningAtOnce:
		return withoutDelays(m.plan.Return(s.Deployed))
	case returning:
		return m.plan.Return(s.Deployed)
	}
	return m.steps
}

// Step returns the step of the state.
func (m *Machine) Step(s State) plan.Step { return m.Steps(s)[s.At] }

// Fences reports whether the work for the state must write its fence into the channel's document
// even if the document needs no other change. Without the fence, a runner that was suspended in an
// earlier step could still publish. The way back needs the fence as well: when it begins, another
// runner may still take the colour out. So do a rollback and a release that replaces another one.
func (m *Machine) Fences(s State) bool {
	kind := m.Step(s).Kind
	turnsBack := s.ReturnsFirstColor() && (kind == plan.Open || s.At == 0)
	takesOver := s.Deployed && kind == plan.Activate
	beginsWitness := s.DeploysWitness() && kind == plan.Withdraw
	return s.Status == Aborting || kind == plan.Finish || turnsBack || takesOver || beginsWitness
}

// Conditions has the facts, in addition to the state, on which a transition depends. The zero value describes a
// release that follows its plan.
type Conditions struct {
	// IsSecondChanged means that the second colour may run other code than the old one.
	IsSecondChanged bool
	// IsSecondRejected means that the code of the second colour is on its way out.
	IsSecondRejected bool
	// IsSecondSpared means that the processes of the second colour are blamed for a problem, and not their code.
	IsSecondSpared bool
	// HasFailedLoadTest means that the first drain was taken back, and has not begun again.
	HasFailedLoadTest bool
	// IsOnTrial means that the runner has begun the rollback, and compares the returning colour with the other one.
	IsOnTrial bool
	// IsSuspended means that the new code has lost its share in the present step.
	IsSuspended bool
	// Rollback is the way back that the running processes allow.
	Rollback RollbackWay
	// Skips selects the steps that the release leaves out. It may be nil.
	Skips func(plan.Step) bool
}

// redeploysSparedColor reports whether a retry answers a stop for the processes of the second colour with a deployment.
func (c Conditions) redeploysSparedColor(s State) bool {
	return c.IsSecondSpared && (s.Status == Failed || s.Status == Waiting && s.IsAsking)
}

// Next returns the state after an input. If the state does not accept the input, the error wraps
// [ErrIllegal] and gives the reason.
func (m *Machine) Next(s State, in Input, c Conditions) (State, error) {
	s, err := m.transition(s, in, c)
	for err == nil && s.Status == Running && c.Skips != nil && c.Skips(m.Step(s)) {
		s.At++
	}
	return s, err
}

// transition returns the state after an input, also if the release skips the step of that state.
func (m *Machine) transition(s State, in Input, c Conditions) (State, error) {
	refuse := func(why message.Format, args ...any) (State, error) {
		return s, textRefusedInput.NewError(in, ErrIllegal, why.NewError(args...))
	}
	switch {
	case in == Rollback:
		// One command must lead back from every state, also from a completed release. So no guard comes before it.
		return m.rollback(s, c, refuse)
	case in == Abort && s.Status == Completed:
		return refuse(textCompleted)
	case in == Ask, s.IsAsking && (in == Continue || in == Fail):
		// A question has interrupted its step. The ordinary Continue would skip the rest of that step, and raise the share.
		return nextInQuestion(s, in, refuse)
	case s.Over():
		// At may be beyond the last step. All that follows may read the step.
		return refuse(textHasStatus, s.statusMessage())
	case in == Abandon:
		return State{Status: GivenUp, At: len(m.steps), IsAbandoned: true}, nil
	case in == GateBad && c.IsOnTrial && s.Status == Running && s.ReturnsFirstColor() && m.Step(s).Kind == plan.Share:
		// The colour is drained again. So whatever continues the rollback must open it first.
		s.Status, s.At = Failed, m.opening(s)
		return s, nil
	case s.IsRollback() && slices.Contains([]Input{Abort, GateBad, GiveUp}, in):
		// An abort sends all traffic to the second colour. A rollback may have drained that colour, or be deploying it.
		return refuse(textRollingBack)
	case s.DeploysWitness() && slices.Contains([]Input{Abort, GateBad, GiveUp}, in):
		// The same holds here: the old code does not serve yet, so an abort has no place for the traffic.
		return refuse(textDeploysWitness, message.Color(m.plan.First.Other()))
	case s.DeploysWitness() && s.Status == Running && in == Fail:
		// The runner has taken this half out by itself. The ordinary Fail would leave it out until an operator comes.
		return m.deployAgain(plan.Redeploying), nil
	}
	return m.nextByInput(s, in, c, refuse)
}

// nextByInput returns the next state for an input that has passed the guards of [Machine.transition].
func (m *Machine) nextByInput(s State, in Input, c Conditions, refuse refuseFunc) (State, error) {
	switch in {
	case Witness:
		return m.beginWitness(s, refuse)
	case Dismiss:
		return m.dismissWitness(s, refuse)
	case Suspend:
		return m.suspend(s, refuse)
	case Done:
		return m.completeStep(s, c, refuse)
	case Fail:
		if s.Status != Running && s.Status != Holding && s.Status != Aborting {
			return refuse(textNoStep)
		}
		if s.Status != Aborting {
			s.Status = Failed
		}
		return s, nil // the runner retries an abort
	case AbortTooLate:
		if s.Status != Aborting || m.Step(s).Phase != plan.Redeploying {
			return refuse(textNoAbortedDeployment)
		}
		if s.SkipsDelays() {
			return m.redeployBoth(m.plan.First.Other(), s.Why), nil
		}
		s.Status = Failed
		return s, nil
	case Elapsed:
		if s.Status != Holding {
			return refuse(textHasStatus, s.Status.Message())
		}
		return m.advanceToNextStep(s), nil
	case Continue:
		if s.Status != Waiting && s.Status != Holding {
			return refuse(textHasStatus, s.Status.Message())
		}
		s.Status = Waiting
		return m.advanceToNextStep(s), nil
	case Pause:
		switch s.Status {
		case Running, Holding, Waiting:
			s.Was = s.Status
			s.Status = Paused
			return s, nil
		}
		return refuse(textHasStatus, s.Status.Message())
	case Resume:
		if s.Status != Paused {
			return refuse(textHasStatus, s.Status.Message())
		}
		s.Status = s.Was
		s.Was = ""
		return s, nil
	case Retry:
		return m.retry(s, c, refuse)
	case GateBad, Abort:
		isInFirstDrain := !s.isGoingBack() && m.Step(s).Phase == plan.Draining
		if in == Abort && isInFirstDrain && c.HasFailedLoadTest { // the second colour cannot carry all traffic
			return m.finishUnchanged(), nil
		}
		return m.abort(s, in, c, refuse)
	case GiveUp:
		return m.giveUp(s, c, refuse)
	case Override, Shift:
		switch s.Status {
		case Running, Holding, Waiting, Paused, Failed:
			return s, nil
		}
		return refuse(textHasStatus, s.Status.Message())
	}
	return refuse(textUnknownInput)
}

type refuseFunc func(why message.Format, args ...any) (State, error)

// nextInQuestion returns the state when the gate health asks, when an operator accepts, or when the wait ends.
func nextInQuestion(s State, in Input, refuse refuseFunc) (State, error) {
	switch {
	case in == Ask && (s.Status == Running || s.Status == Holding):
		s.Status = Waiting
		s.IsAsking = true
	case in == Continue && s.Status == Waiting:
		s.Status = Running
		s.IsAsking = false
		s.Why = ""
	case in == Fail && s.Status == Waiting:
		s.Status = Failed
		s.IsAsking = false
	default:
		return refuse(textHasStatus, s.Status.Message())
	}
	return s, nil
}

func (m *Machine) completeStep(s State, c Conditions, refuse refuseFunc) (State, error) {
	switch step := m.Step(s); {
	case s.Status == Aborting && s.SkipsDelays():
		return m.turnBack(s, State{Status: Running, Deployed: s.Deployed, Why: s.Why}.on(returningAtOnce), c), nil
	case s.Status == Aborting:
		s.Status = Aborted
	case s.Status != Running:
		return refuse(textNoStep)
	case step.Hold > 0 || len(step.Gates) > 0:
		s.Status = Holding
	case step.Manual:
		s.Status = Waiting
	default:
		return m.advanceToNextStep(s), nil
	}
	return s, nil
}

// advanceToNextStep moves the state to the next step, or to Waiting if an operator must start that step.
func (m *Machine) advanceToNextStep(s State) State {
	if s.Status == Holding && m.Step(s).Manual {
		s.Status = Waiting
		return s
	}
	s.At++
	s.Status = Running
	s.Why = ""
	if s.At == len(m.Steps(s)) {
		if s.DeploysWitness() {
			return m.AfterWitness()
		}
		s.Status = Completed
		if s.route() != forward {
			s.Status = GivenUp
		}
		return s
	}
	s.Deployed = s.Deployed || m.Step(s).Phase == plan.Deploying
	return s
}

func (m *Machine) retry(s State, c Conditions, refuse refuseFunc) (State, error) {
	hasFailedOnSecond := s.Status == Failed && c.IsSecondRejected && !s.IsRollback() && m.Step(s).Phase == plan.Balancing
	switch {
	case c.redeploysSparedColor(s), hasFailedOnSecond: // the second colour needs new processes
		return m.deployAgain(plan.Redeploying), nil
	case s.Status == Failed && c.IsSuspended:
		return m.rampAgain(), nil
	case s.Status == Failed:
		s.Status = Running
		s.Why = ""
		return s, nil
	case s.Status == Aborted:
		return m.deployAgain(plan.Deploying), nil
	}
	return refuse(textHasStatus, s.Status.Message())
}

// opening returns the index of the first step that opens a colour, on the route of a state.
func (m *Machine) opening(s State) int {
	return slices.IndexFunc(m.Steps(s), func(step plan.Step) bool { return step.Kind == plan.Open })
}

// deployAgain returns the first state of a deployment.
func (m *Machine) deployAgain(phase plan.Phase) State {
	return State{Status: Running, At: slices.IndexFunc(m.steps, func(s plan.Step) bool { return s.Phase == phase }), Deployed: true}
}

// abort accepts an abort until the second colour has the new code, and on the way back. While that
// colour is being deployed, [Record.CheckAbort] must agree.
func (m *Machine) abort(s State, in Input, c Conditions, refuse refuseFunc) (State, error) {
	isHalted := s.Status == Paused || s.Status == Failed
	switch {
	case s.isInAbort():
		return refuse(textHasStatus, s.Status.Message())
	case in == GateBad && isHalted && len(m.Step(s).During) == 0:
		// An operator is in charge of a halted release. Only a gate that compares new code with the old may overrule that.
		return refuse(textHasStatus, s.Status.Message())
	}
	switch step := m.Step(s); {
	case step.Kind == plan.Activate && !s.Deployed: // the channel has not changed yet
		return m.turnBack(s, m.finishUnchanged(), c), nil
	case in == GateBad && (step.Phase == plan.Draining || step.Phase == plan.Returning):
		// Both colours run the old code. Sending all traffic to one of them does not help.
		s.Status = Failed
		return s, nil
	case step.Phase == plan.Returning && step.Kind == plan.Finish:
		return refuse(textBothOld)
	case in == GateBad && (step.Phase == plan.Redeploying || step.Phase == plan.Balancing):
		// The old code may be gone, and only a rollback deploys it. An operator decides, because the data may have changed.
		s.Status = Failed
		s.IsAsking = false
		return s, nil
	case step.Phase == plan.Balancing:
		return refuse(textBothNew, message.Color(m.plan.First.Other()))
	}
	return State{Status: Aborting, At: s.At, Deployed: s.Deployed}.on(s.route()), nil
}

// finishUnchanged returns the state that ends a release while both colours serve with the old code.
func (m *Machine) finishUnchanged() State {
	back := State{Status: Running}.on(returning)
	back.At = len(m.Steps(back)) - 1
	return back
}

// turnBack returns back, a state in which only the first colour gets the old code. If the release enters that way
// while the second colour may lack the old code too, turnBack returns the first state of a rollback of both colours.
func (m *Machine) turnBack(from, back State, c Conditions) State {
	if c.IsSecondChanged && !from.ReturnsFirstColor() {
		return m.redeployBoth(m.plan.First, back.Why)
	}
	return back
}

// giveUp begins the way back after an abort, or after a failed step of draining.
func (m *Machine) giveUp(s State, c Conditions, refuse refuseFunc) (State, error) {
	back := m.turnBack(s, State{Status: Running, Deployed: s.Deployed}.on(returning), c)
	switch {
	case s.Status == Aborted:
		return back, nil
	case s.Status != Failed || m.Step(s).Phase != plan.Draining:
		return refuse(textNotAborted)
	case s.Deployed: // the colour has the code of a replaced release, and may not be out yet
		return m.rollback(s, c, refuse)
	case m.Step(s).Kind == plan.Activate: // the channel may still be idle
		return m.abort(s, Abort, c, refuse)
	}
	return back, nil
}

// NeedsShareBeforeFinish reports whether a release ends before its first drain, and an emergency stop has
// taken the work from a colour in the meantime.
func NeedsShareBeforeFinish(s State, ch *sdk.Channel) bool {
	return s.ReturnsFirstColor() && !s.Deployed && min(ch.StageOf(sdk.Blue), ch.StageOf(sdk.Green)) == sdk.Registered
}
