package plan

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
)

// The least and the longest time of a step with "hold: auto".
const (
	AutoHold    = 30 * time.Second
	AutoMaxHold = 5 * time.Minute
)

// resolveAutoHold replaces "auto" by its least and longest time.
func resolveAutoHold(hold, maxHold time.Duration) (least, longest time.Duration) {
	if hold != fields.Auto {
		return hold, maxHold
	}
	longest = cmp.Or(maxHold, AutoMaxHold)
	return min(AutoHold, longest), longest
}

// fullLoadHold is how long the new code has all requests after a ramp with "hold: auto", unless the plan
// says how to verify it.
const fullLoadHold = time.Minute

func (p *Plan) addFullLoadHold() {
	if p.Ramp.Hold == fields.Auto && p.Verify.Hold == 0 && !p.Verify.Manual && p.phaseHasHealthGate(Verifying) {
		p.Verify.Hold = min(fullLoadHold, cmp.Or(p.Verify.MaxHold, p.Ramp.MaxHold, fullLoadHold))
	}
}

func (p *Plan) validateHoldTimes(v *validationErrors) {
	v.require(p.Verify.FinalHold == 0 || slices.ContainsFunc(newCodePhases(), p.phaseHasHealthGate), "verify.finalHold", textNeedsHealthGate)
	for _, h := range []struct {
		field         string
		phase         Phase
		hold, maxHold time.Duration
	}{
		{"drain", Draining, p.Drain.Hold, p.Drain.MaxHold}, {"ramp", Ramping, p.Ramp.Hold, p.Ramp.MaxHold},
		{"balance", Balancing, p.Balance.Hold, p.Balance.MaxHold}, {"verify", Verifying, p.Verify.Hold, p.Verify.MaxHold},
	} {
		least, longest := resolveAutoHold(h.hold, h.maxHold)
		switch {
		case longest < 0:
			v.require(false, h.field+".maxHold", textNegativeDuration, longest)
		case least < 0:
			v.require(false, h.field+".hold", textNegativeDuration, least)
		case longest == 0:
		case !slices.Contains(newCodePhases(), h.phase):
			v.require(false, h.field+".hold", textAutoHoldInPhase)
		case !p.phaseHasHealthGate(h.phase):
			v.require(false, h.field+".hold", textAutoHoldNeedsGate, h.phase)
		default:
			v.require(longest >= least, h.field+".maxHold", textMaxHoldTooShort, longest, least)
		}
	}
}

// phaseHasHealthGate reports whether a gate with [Health] applies to the phase, after the defaults are added.
func (p *Plan) phaseHasHealthGate(phase Phase) bool {
	complete := Plan{Gates: slices.Clone(p.Gates)}
	complete.addDefaultGates()
	return slices.ContainsFunc(complete.Gates, func(g Gate) bool { return g.checkSchedule(&Step{Phase: phase, Kind: Share}, false).checkContinuously })
}
