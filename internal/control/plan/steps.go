package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Phase is a part of a release.
type Phase string

// The phases, in their order. Restoring and Returning belong to a release that is given up or rolled
// back.
const (
	Draining    Phase = "draining"    // first loses its share and is closed
	Deploying   Phase = "deploying"   // first gets the new code
	Ramping     Phase = "ramping"     // first gets its share step by step
	Verifying   Phase = "verifying"   // first has all traffic; second is closed
	Redeploying Phase = "redeploying" // second gets the new code; an abort needs its old processes
	Balancing   Phase = "balancing"   // second gets its share back
	Restoring   Phase = "restoring"   // first gets the old code back
	Returning   Phase = "returning"   // first gets its share back, with the old code
	Switching   Phase = "switching"   // in a rollback: second has the old code back and gets all traffic
)

// Kind is the operation of a step. Each operation can be repeated: it continues from the state in
// the channel's document.
type Kind string

// The kinds of steps.
const (
	Activate Kind = "activate" // requests stay on one colour from now on
	Share    Kind = "share"    // set the split of new requests
	Promote  Kind = "promote"  // the colour also gets jobs and messages without a colour
	Close    Kind = "close"    // drain the colour and write its certificate
	DeployTo Kind = "deploy"   // the colour gets code and warms up
	Open     Kind = "open"     // register the colour, with share 0
	Person   Kind = "person"   // manual deployment, or acceptance of the new code
	Withdraw Kind = "withdraw" // all traffic leaves the colour at once, as in an abort
	Finish   Kind = "finish"   // both colours full, 1:1; the channel is idle
)

// Step is one step of a release.
type Step struct {
	Phase Phase             `json:"phase"`
	Kind  Kind              `json:"kind"`
	Color sdk.Color         `json:"color,omitzero"` // for all kinds except Activate, Share and Finish
	Share sdk.PerColor[int] `json:"share,omitzero"` // for Share
	// Hold is the minimum time before the next step begins.
	Hold time.Duration `json:"hold,omitempty"`
	// MaxHold, if it is above 0, extends Hold up to this time, until the gates in During have enough
	// evidence.
	MaxHold time.Duration `json:"maxHold,omitempty"`
	// During lists the indices of the gates that are checked for as long as the release is in the
	// step, also while it waits for an operator.
	During []int `json:"during,omitempty"`
	// Gates lists the indices of the gates that are checked during the hold time.
	Gates []int `json:"gates,omitempty"`
	// Before lists the indices of the gates that are checked before the step.
	Before []int `json:"before,omitempty"`
	// Manual means that an operator must start the next step.
	Manual bool `json:"manual,omitempty"`
}

// IsLastToAbort reports whether this is the last step in which the release can be aborted. After it,
// the old code is replaced.
func (s Step) IsLastToAbort() bool { return s.Phase == Verifying && s.Kind == Close }

// String returns the step as one line of text.
func (s Step) String() string {
	switch s.Kind {
	case Share:
		return fmt.Sprintf("share blue=%d green=%d", s.Share.Blue, s.Share.Green)
	case Promote, Close, Open, Withdraw:
		return string(s.Kind) + " " + s.Color.String()
	case DeployTo:
		return "code on " + s.Color.String()
	case Person:
		if s.Phase == Verifying {
			return "accept " + s.Color.String()
		}
		return "deploy to " + s.Color.String() + " by hand"
	}
	return string(s.Kind)
}

// Steps returns all steps of the release, from the activation to the end.
func (p *Plan) Steps() []Step {
	first, second := p.First, p.First.Other()
	steps := []Step{{Phase: Draining, Kind: Activate}}
	steps = append(steps, p.Drain.steps(Draining, first)...)
	steps = append(steps, Step{Phase: Draining, Kind: Close, Color: first})
	steps = append(steps, p.Deploy.steps(Deploying, first)...)
	steps = append(steps, Step{Phase: Ramping, Kind: Open, Color: first})
	steps = append(steps, p.Ramp.steps(Ramping, first)...)
	steps = append(steps,
		Step{Phase: Verifying, Kind: Share, Share: weightsForShare(first, 100*unitsPerPercent)},
		Step{Phase: Verifying, Kind: Promote, Color: first},
		Step{Phase: Verifying, Kind: Person, Color: first, Hold: p.Verify.Hold, MaxHold: p.Verify.MaxHold, Manual: p.Verify.Manual},
		Step{Phase: Verifying, Kind: Close, Color: second},
	)
	steps = append(steps, p.Deploy.steps(Redeploying, second)...)
	steps = append(steps, Step{Phase: Balancing, Kind: Open, Color: second})
	return p.assignGatesToSteps(append(steps, p.balanceSteps(Balancing, second)...))
}

// RollsBackByItself reports whether the plan lets a runner roll back after an abort by a gate. Only versions name the old
// code, and a plan with a manual step has an operator who may prefer a fix.
func (p *Plan) RollsBackByItself() bool {
	return len(p.Deploy.Versions) > 0 && !p.KeepAborted && !slices.ContainsFunc(p.Steps(), func(s Step) bool { return s.Manual })
}

// Return returns the steps after an abort if the release is given up. At that time, first is out.
// If deployed is true, first has the new code and gets the old code back.
func (p *Plan) Return(deployed bool) []Step {
	var steps []Step
	if deployed {
		steps = p.Deploy.steps(Restoring, p.First)
	}
	steps = append(steps, Step{Phase: Returning, Kind: Open, Color: p.First})
	return p.assignGatesToSteps(append(steps, p.balanceSteps(Returning, p.First)...))
}

// Rollback returns the steps that bring the old code back after second has lost it. They have no
// gates and no holds.
func (p *Plan) Rollback() []Step {
	first, second := p.First, p.First.Other()
	return slices.Concat(
		[]Step{{Phase: Draining, Kind: Activate}, {Phase: Draining, Kind: Withdraw, Color: second}},
		p.Deploy.steps(Restoring, second),
		[]Step{{Phase: Switching, Kind: Open, Color: second}, {Phase: Switching, Kind: Withdraw, Color: first}},
		p.Deploy.steps(Restoring, first),
		[]Step{{Phase: Returning, Kind: Open, Color: first}, {Phase: Returning, Kind: Share, Share: weightsForShare(first, 50*unitsPerPercent)}, {Phase: Returning, Kind: Finish}},
	)
}

// balanceSteps returns the steps that give a colour half of the traffic again.
func (p *Plan) balanceSteps(phase Phase, color sdk.Color) []Step {
	return append(p.Balance.steps(phase, color),
		Step{Phase: phase, Kind: Share, Share: weightsForShare(color, 50*unitsPerPercent)}, Step{Phase: phase, Kind: Finish})
}

func (d Deploy) steps(phase Phase, color sdk.Color) (steps []Step) {
	if d.Manual {
		steps = append(steps, Step{Phase: phase, Kind: Person, Color: color, Manual: true})
	}
	return append(steps, Step{Phase: phase, Kind: DeployTo, Color: color})
}

func (r Ramp) steps(phase Phase, color sdk.Color) []Step {
	steps := make([]Step, 0, len(r.Steps))
	for _, p := range r.Steps {
		steps = append(steps, Step{Phase: phase, Kind: Share, Share: weightsForShare(color, int(p)), Hold: r.Hold, MaxHold: r.MaxHold, Manual: r.Manual})
	}
	return steps
}

// weightsForShare returns the weights for a colour's share of 10,000, as the smallest possible numbers.
func weightsForShare(color sdk.Color, share int) sdk.PerColor[int] {
	rest := 100*unitsPerPercent - share
	d := gcd(share, rest)
	return sdk.PerColor[int]{}.With(color, share/d).With(color.Other(), rest/d)
}

func gcd(a, b int) int {
	for b != 0 {
		a, b = b, a%b
	}
	return max(a, 1)
}
