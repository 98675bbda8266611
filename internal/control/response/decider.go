package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
)

// decider is one call of [Decide]. Its methods change only the state.
type decider struct {
	*Input

	state State
}

const (
	// relapseTime is how long a step is in force again after an experiment, before the next one begins.
	relapseTime = 45 * time.Second
	// experimentMemory is how long a comparison with the old code counts for later suspicions of its kind.
	experimentMemory = 30 * time.Minute
	// maxSmallShare is how long a suspicion may stay unproven while the old code has little or no traffic.
	maxSmallShare = 45 * time.Second
	// maxRecovery is how long users get to recover from an overload.
	maxRecovery = 45 * time.Second
)

func (d *decider) pace() Pace { return Pace{Plan: d.Plan, Traffic: d.Load.Traffic} }

func (d *decider) isRush() bool { return d.state.IsRush(d.Load.Growth) }

// isLoadCarried reports whether a half has already carried the present load of the busier colour.
func (d *decider) isLoadCarried() bool {
	return d.busierPart()*max(1, d.Load.Growth) <= loadMargin*d.state.Carried
}

// isVerdictOutdated reports whether the reports may still show the share at which the new code was overloaded.
func (d *decider) isVerdictOutdated() bool {
	return d.Now.Before(d.state.Overload.Until.Add(briefHold))
}

// isProvenWorse reports whether the verdict convicts the colour on trial.
func (d *decider) isProvenWorse() bool {
	return d.Findings.Has(finding.Worse) && !d.isVerdictOutdated()
}

// isWitnessLeft reports whether the release can still deploy a witness.
func (d *decider) isWitnessLeft() bool {
	if d.Phase < SecondDeployment || d.Phase == Return || d.IsByHand {
		return false
	}
	return d.state.MayWitness && d.CanRestore
}

// awaitsWitness reports whether the first colour suffers too, so that a finding on the second one is not about its hosts.
func (d *decider) awaitsWitness() bool { return d.isWitnessLeft() && d.isHarmed() }
