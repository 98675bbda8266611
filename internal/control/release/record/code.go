package record

import (
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Code is the code of a service, as one release sees it.
type Code string

// The kinds of code.
const (
	OldCode     Code = "old"     // from before the release
	NewCode     Code = "new"     // from the deployment of the release
	UnknownCode Code = "unknown" // a deployment has not ended, or its code was aborted
)

// ColorCode records which code a colour runs, and which it should run. Each deployment installs the
// difference. [Facts] has the versions of the old and the new code.
type ColorCode struct {
	// Runs and Wants describe the services that the plan deploys. All others should run the old code.
	Runs  Code `yaml:"runs" json:"runs"`
	Wants Code `yaml:"wants" json:"wants"`
	// Unknown lists further services with unknown code, such as those of a replaced release.
	Unknown []string `yaml:"unknown,flow,omitempty" json:"unknown,omitempty"`
	// IsRejected means that the code is on its way out. No step depends on its processes.
	IsRejected bool `yaml:"rejected,omitempty" json:"rejected,omitempty"`
	// IsInterrupted means that the release has left a deployment before its end. Restarts with its code may
	// still be queued.
	IsInterrupted bool `yaml:"interrupted,omitempty" json:"interrupted,omitempty"`
}

// isOld reports whether all services certainly run the old code.
func (c ColorCode) isOld() bool { return c.Runs == OldCode && len(c.Unknown) == 0 }

// rejected returns the record of a colour whose code is taken back.
func (c ColorCode) rejected() ColorCode {
	c.IsRejected = true
	if c.Runs != OldCode {
		c.Runs = UnknownCode
	}
	return c
}

// inStep returns the record of a colour when one of its steps begins.
func (c ColorCode) inStep(step plan.Step) ColorCode {
	switch {
	case step.Phase == plan.Deploying, step.Phase == plan.Redeploying:
		c.Runs = UnknownCode
		c.Wants = NewCode
	case step.Phase == plan.Restoring:
		c.Wants = OldCode
	case step.Kind == plan.Open: // the deployment is complete
		c = ColorCode{Runs: c.Wants, Wants: c.Wants}
	}
	return c
}

// codeAfter returns the code of the colours after a change of the state.
func (m *Machine) codeAfter(code sdk.PerColor[ColorCode], from, to State) sdk.PerColor[ColorCode] {
	first := m.plan.First
	second := m.plan.First.Other()
	beginsRollback := to.route().restoresBoth() && !from.route().restoresBoth()
	beginsWitness := to.route() == witnessing && from.route() != witnessing
	hasWitnessFailed := from.route() == witnessing && to.route() == forward && m.Step(to).Phase == plan.Redeploying
	if to.Status == Aborting || beginsRollback || beginsWitness || hasWitnessFailed {
		code = m.interruptDeployment(code, from)
	}
	switch {
	case to.Over():
		return code
	case to.Status == Aborting, to.Status == Aborted:
		kept := code.Of(second)
		kept.Wants = OldCode
		return code.With(first, code.Of(first).rejected()).With(second, kept)
	case beginsWitness, hasWitnessFailed:
		code = code.With(second, code.Of(second).rejected())
	case beginsRollback:
		code = sdk.PerColor[ColorCode]{Blue: code.Blue.rejected(), Green: code.Green.rejected()}
	case from.Status == Aborting && to.Status == Failed: // the abort came too late
		code = code.With(first, ColorCode{Runs: NewCode, Wants: NewCode})
	}
	if step := m.Step(to); step.Color != sdk.Neutral {
		code = code.With(step.Color, code.Of(step.Color).inStep(step))
	}
	return code
}

// interruptDeployment returns the code of the colours after the release has left a state before its step was done.
func (m *Machine) interruptDeployment(code sdk.PerColor[ColorCode], s State) sdk.PerColor[ColorCode] {
	if s.Over() || s.Status == Aborted || m.Step(s).Kind != plan.DeployTo {
		return code
	}
	color := m.Step(s).Color
	interrupted := code.Of(color)
	interrupted.IsInterrupted = true
	return code.With(color, interrupted)
}

// Code returns the code of the colours as far as the state alone shows it. It stands in for
// [Record.Code] in records that do not have this field.
func (m *Machine) Code(s State) sdk.PerColor[ColorCode] {
	code := sdk.Both(ColorCode{Runs: OldCode, Wants: OldCode})
	aborted := ColorCode{Runs: UnknownCode, Wants: NewCode, IsRejected: true}
	switch {
	case s.route().restoresSecond():
		code = sdk.Both(aborted)
	case s.Deployed:
		code = code.With(m.plan.First, aborted)
	}
	steps := m.Steps(s)
	for _, step := range steps[:min(s.At+1, len(steps))] {
		if step.Color != sdk.Neutral {
			code = code.With(step.Color, code.Of(step.Color).inStep(step))
		}
	}
	return m.codeAfter(code, s, s)
}

// Next returns the state and the code after an input.
func (r *Record) Next(in Input) (State, sdk.PerColor[ColorCode], error) {
	s, err := r.machine.Next(r.State, in, r.conditions())
	if err != nil {
		return s, r.Code, err
	}
	return s, r.machine.codeAfter(r.Code, r.State, s), nil
}

// conditions returns what the machine must know of the record.
func (r *Record) conditions() Conditions {
	second := r.First().Other()
	return Conditions{
		IsSecondChanged:   !r.Code.Of(second).isOld(),
		IsSecondRejected:  r.Code.Of(second).IsRejected,
		IsSecondSpared:    r.SparedColor() == second,
		HasFailedLoadTest: r.hasFailedLoadTest(),
		IsOnTrial:         r.ReturnsOnTrial(),
		IsSuspended:       r.IsSuspended(),
		Rollback:          r.rollbackWay,
		Skips:             r.SkipsStep,
	}
}

// IsWaived reports whether the present step must not depend on a colour of a service: its code is on
// its way out or under suspicion, was down before, or may have broken down under the load of the first drain.
func (r *Record) IsWaived(service string, color sdk.Color) bool {
	if r.watch.TakesDrainBack() && color != r.First() || r.isUnderWitness(color) || r.SparedColor() == color {
		return true
	}
	code := r.Code.Of(color)
	isRolledBack := r.State.IsRollback() && !code.isOld()
	return code.IsRejected || isRolledBack || r.StaysDown(service, code.Runs)
}

// Course returns the direction of the release, the judged colour and the waived services, for the rules.
func (r *Record) Course() store.Course {
	now := *r
	c := store.Course{Back: r.State.route().returnsFirst() || r.State.IsRollback(), IgnoresMissing: r.State.IsRollback(), IsWaived: now.IsWaived, Trial: r.colorOnTrial()}
	c.RestoresOldCode = r.State.RestoresSecondColor()
	c.DefersMissing = r.watch.Mode().DefersMissing()
	c.MayCross = now.crossingServices()
	c.TestsLoad = r.testsLoad()
	if phase := r.Step().Phase; c.TestsLoad || phase == plan.Ramping || phase == plan.Verifying {
		c.Ramps = r.plan.Ramps
	}
	c.IsUnchanged = now.IsLeftToItsTeam
	c.Changes, c.IsUrgent = now.ChangesService, r.MendsOutage() || r.Facts.IsRevert
	c.MayHaveNewCode = now.MayHaveNewCode
	c.Offered = r.Facts.Inherited.Offered
	c.OptionalReferences = r.plan.OptionalReferences
	if r.watch.HasWitness() && !r.plan.Messages.Ramp { // without messages, a witness shows nothing about a consumer
		c.Ramps = func(kind, service, name string) bool {
			return kind == sdk.KindMQ || now.plan.Ramps(kind, service, name)
		}
	}
	return c
}

// ClosesRejectedCode reports whether the present step drains code on which no step may depend.
func (r *Record) ClosesRejectedCode() bool {
	return r.Step().Kind == plan.Close && r.Code.Of(r.Step().Color).IsRejected
}

// HasPassedVerification reports whether the release has passed its verification: the second colour is being
// replaced, or the release is being rolled back.
func (r *Record) HasPassedVerification() bool {
	phase := r.Step().Phase
	restoresCode := r.State.route().restoresSecond() || r.State.route() == returningAtOnce
	return restoresCode || phase == plan.Redeploying || phase == plan.Balancing
}

// HasRejectedSecondColor reports whether the second colour has failed with the new code, and needs another deployment.
func (r *Record) HasRejectedSecondColor() bool {
	return r.HasPassedVerification() && !r.State.IsRollback() && r.Code.Of(r.First().Other()).IsRejected
}

// Reject records that the code of a colour is on its way out.
func (r *Record) Reject(color sdk.Color) { r.Code = r.Code.With(color, r.Code.Of(color).rejected()) }

// BeginWith makes a colour the first one, whatever the plan says.
func (r *Record) BeginWith(color sdk.Color) {
	r.BeginsWith = color
	r.setPlan(r.plan)
}
