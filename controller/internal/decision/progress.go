// Package decision has the decisions of the controller: which plan an object stands for, in which state
// each service is, which release follows from these states, and which code and capacity each colour needs.
// The package does no I/O and reads no clock.
package decision

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Code has the version of each service.
type Code = map[string]string

// Progress is the state of a release that the controller has begun.
type Progress struct {
	Plan   *plan.Plan
	State  record.State
	Colors sdk.PerColor[record.ColorCode] // see [record.Record.Code]
	// Possible is the result of [record.Possible] for the record.
	Possible []record.Input
	// Down lists the services whose old code does not serve.
	Down []string

	// hasOutdatedPlan means that the runner cannot complete the rollback: it would wait until a service outside the
	// release has the version of the plan again.
	hasOutdatedPlan bool
}

// ProgressOf returns nil unless the record is that of a release for the object with the name.
func ProgressOf(rec *record.Record, object string) *Progress {
	if rec == nil {
		return nil
	}
	if c := rec.ParsedPlan().Deploy.Controller; c == nil || c.Name != object {
		return nil
	}
	return &Progress{Plan: rec.ParsedPlan(), State: rec.State, Colors: rec.Code, Possible: rec.Legal(), Down: slices.Sorted(maps.Keys(rec.Facts.Down))}
}

// IsRunning reports whether there is a release that is not over.
func (p *Progress) IsRunning() bool { return p != nil && !p.State.Over() }

// Old returns the code from before the release.
func (p *Progress) Old() Code { return p.Plan.Deploy.Controller.From }

// New returns the code that the release deploys.
func (p *Progress) New() Code { return p.Plan.Deploy.Controller.To }

func (p *Progress) changes(service string) bool { return p.Old()[service] != p.New()[service] }

// Members returns the services that the release changes, adds or removes, sorted. p may be nil.
func (p *Progress) Members() []string {
	if p == nil {
		return nil
	}
	return slices.DeleteFunc(servicesOf(p.Old(), p.New()), func(service string) bool { return !p.changes(service) })
}

// NewCodeShare returns the part of the new requests that the new code gets.
func (p *Progress) NewCodeShare(ch *sdk.Channel) (share plan.Percent) {
	for _, color := range sdk.Colors {
		if p.Colors.Of(color).Runs == record.NewCode {
			share += TrafficOf(ch).Of(color)
		}
	}
	return min(share, Whole)
}

// startedSteps returns the steps that have begun. The last one is the present step.
func (p *Progress) startedSteps() []plan.Step {
	all := record.New(p.Plan).Steps(p.State)
	return all[:min(p.State.At+1, len(all))]
}

// Step returns the present step, or the last one if the release is over.
func (p *Progress) Step() plan.Step {
	steps := p.startedSteps()
	return steps[len(steps)-1]
}

// IsAborted reports whether an abort is in progress or complete.
func (p *Progress) IsAborted() bool {
	return p.State.Status == record.Aborting || p.State.Status == record.Aborted
}

// isGoingBack reports whether the release restores the old code, or has restored it.
func (p *Progress) isGoingBack() bool { return p.State.ReturnsFirstColor() || p.State.IsRollback() }

// isNewCodeAccepted reports whether the new code has passed its verification.
func (p *Progress) isNewCodeAccepted() bool {
	return p.State.RestoresSecondColor() || !p.IsAborted() && slices.Contains([]plan.Phase{plan.Redeploying, plan.Balancing}, p.Step().Phase)
}

// isAccepted reports whether the new code has passed its verification, and stays. p may be nil.
func (p *Progress) isAccepted() bool {
	return p != nil && !p.State.IsAbandoned && !p.IsTakenBack() && p.isNewCodeAccepted()
}

// hasNewCodeShare reports whether the release has begun its ramp, and is not accepted yet.
func (p *Progress) hasNewCodeShare() bool {
	step := p.Step()
	return step.Phase == plan.Verifying || step.Phase == plan.Ramping && step.Kind != plan.Open
}

func (p *Progress) acceptsInput(in record.Input) bool { return slices.Contains(p.Possible, in) }

// CodeOf returns the code that a colour has, or gets in the present step.
func (p *Progress) CodeOf(color sdk.Color) Code {
	if p.Colors.Of(color).Wants == record.NewCode {
		return p.New()
	}
	return p.Old()
}
