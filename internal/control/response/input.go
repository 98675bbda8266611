package response

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Input is all that a decision knows, apart from the [State].
type Input struct {
	Situation

	Now      time.Time
	Findings finding.List
	Coverage finding.Coverage
	Load     finding.Load
}

// Situation says where the release is, and what the runner can do there.
type Situation struct {
	Plan   *plan.Plan
	Step   plan.Step
	Phase  Phase
	Moment Moment
	// IsOverridden means that an operator has disabled the gate for this step.
	IsOverridden bool
	// Since is the time at which the present status of the release began.
	Since time.Time
	// Patience is how long something may look worse without proof; 0: five minutes.
	Patience time.Duration

	Share       Share
	PublishedAt time.Time
	// IsByHand means that an operator has published the present rules.
	IsByHand bool
	// HasPublishFailed means that the runner could not bring [State.AddedShare] into force.
	HasPublishFailed bool
	// CanRestore means that the runner can deploy the old code, and would notice if other code started.
	CanRestore bool
	// HasOldCodeFailed means that the old code has returned, and has not started or has done worse.
	HasOldCodeFailed bool
	// IsDeploying means that a deployment is in progress, and is not overdue.
	IsDeploying bool

	Others Others

	// IsUnreadable means that some reports could not be read.
	IsUnreadable bool
	// AwaitsReports means that processes are missing and may only be reconnecting. The others can show harm, but
	// not its absence.
	AwaitsReports bool
}

// ColorOnTrial returns the colour that the verdict compares with the other one.
func (s Situation) ColorOnTrial() sdk.Color {
	if s.Phase > FullLoad {
		return s.Plan.First.Other()
	}
	return s.Plan.First
}

// IsBeforeDrain reports whether the requests still show the time before the release.
func (s Situation) IsBeforeDrain(state State) bool {
	isUntouched := isEqual(s.Share) && !state.Mode().HasOwnShare()
	return s.Phase == FirstDrain && isUntouched
}

// ExcusesHarm reports whether an operator has just accepted the present harm, or has disabled the gate.
func (s Situation) ExcusesHarm(state State) bool {
	return s.IsOverridden || slices.Contains(state.Accepted, harmFinding)
}

// RestartsLastWatch reports whether the work so far does not count for the completion: a deployment or an operator
// is going to replace the processes.
func (s Situation) RestartsLastWatch(state State) bool {
	return s.Phase < SecondDeployment || state.Mode() == Sparing
}

// maxSuspicion is how long something may look worse without proof before an operator decides.
const maxSuspicion = 5 * time.Minute

// equalLoad gives each colour half of the requests.
var equalLoad = sdk.Both(1)

func isEqual(s Share) bool { return s.Blue == s.Green }

func (in *Input) second() sdk.Color { return in.Plan.First.Other() }

// held returns how long the present rules have been in force.
func (in *Input) held() time.Duration { return in.Now.Sub(in.PublishedAt) }

// patience returns how long something may be unresolved before an operator decides.
func (in *Input) patience() time.Duration { return cmp.Or(in.Patience, maxSuspicion) }

// mayAsk reports whether a question would interrupt neither an operation nor a wait for an operator.
func (in *Input) mayAsk() bool { return in.Moment != Working && in.Moment < Waiting }

// busierColor returns the colour with the larger share.
func (in *Input) busierColor() sdk.Color {
	if in.Share.Blue > in.Share.Green {
		return sdk.Blue
	}
	return sdk.Green
}

func (in *Input) busierPart() float64 { return ramp.PartOf(in.Share, in.busierColor()) }

func (in *Input) hasNewCodeOnBusierColor() bool {
	return in.Coverage.IsCompared && in.busierColor() == in.ColorOnTrial()
}

// firstStep returns the share of the first step of this ramp.
func (in *Input) firstStep() Share {
	return Pace{Plan: in.Plan, Traffic: in.Load.RampTraffic}.FirstStep()
}

func (in *Input) isSuspect() bool { return in.Findings.Has(finding.Suspect) }

func (in *Input) harm() finding.Finding { return in.Findings.First(finding.LeadingHarm) }

func (in *Input) harmOn(color sdk.Color) finding.Finding { return in.Findings.On(finding.Harm, color) }

func (in *Input) describeHarm() message.Message { return DescribeHarm(in.harm().Text) }

// DescribeHarm returns the sentence for the figures of harm.
func DescribeHarm(figures message.Message) message.Message { return textHarm.New(figures) }

// isHarmed reports whether users fare worse at present, or did so a moment ago.
func (in *Input) isHarmed() bool { return in.Findings.Has(finding.LeadingHarm, finding.Episode) }

func (in *Input) hasLastingHarm() bool { return in.harm().IsCertain() }

// hasHarmAtPresentShare reports whether the requests since the last publish alone show lasting harm.
func (in *Input) hasHarmAtPresentShare() bool {
	return in.hasLastingHarm() && !in.harm().Since.Before(in.PublishedAt)
}

// harmTime returns how long the present episode has lasted.
func (in *Input) harmTime() time.Duration {
	return in.Now.Sub(cmp.Or(in.Findings.First(finding.Episode).Since, in.Now))
}

func (in *Input) isHarmOnBothColors() bool {
	return in.harmOn(sdk.Blue).Exists() && in.harmOn(sdk.Green).Exists()
}

// harmBlocksStep reports whether the share must not rise while users fare worse. In the ramp and while the second
// colour returns, a higher share relieves a colour that suffers alone.
func (in *Input) harmBlocksStep() bool {
	switch in.Phase {
	case FirstDrain, FullLoad, LastWatch:
		return in.isHarmed()
	case Ramp:
		return in.isHarmOnBothColors() || in.harmOn(in.Plan.First).Symptom == finding.Undone
	}
	return false
}

// looksHarmed reports whether a colour fares worse than the baseline, or fails by the verdict, even without proof.
func (in *Input) looksHarmed(color sdk.Color) bool {
	return in.harmOn(color).Exists() || in.failsByVerdict(color)
}

func (in *Input) failsByVerdict(color sdk.Color) bool {
	if color != in.ColorOnTrial() {
		return false
	}
	return in.Findings.Has(finding.Worse, finding.FailsPlainly) || in.Findings.First(finding.WorseThanEarlier).Symptom == finding.Failures
}

// seemsWorse reports whether a colour seems to do worse than the other one at the present share.
func (in *Input) seemsWorse(color sdk.Color) bool {
	return in.Findings.On(finding.WorseAtShare, color).Evidence >= stats.Noticeable
}

// failsMore reports whether users seem to meet more failures on a colour. That outweighs slowness on the other one.
func (in *Input) failsMore(color sdk.Color) bool {
	return in.Findings.On(finding.FailsMore, color).Evidence >= stats.Noticeable
}

// unserved returns the requests of users that have failed or were slow on a colour at the present share.
func (in *Input) unserved(color sdk.Color) stats.Counts {
	return in.Findings.On(finding.ServedAtShare, color).Unserved()
}
