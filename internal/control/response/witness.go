package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// After the second deployment, no old code runs that could show whether the new code causes harm. So the second
// colour gets the old code again, as a witness. The release then returns to the end of its verification, where an
// ordinary experiment compares both colours.
//
// The data and the hosts have changed since the old code ran, so it is not trusted. It replaces no half that works,
// it begins with few requests under the brake, and the new code returns if it does worse.

// witnessDelay is how long harm must last before the runner deploys a witness.
const witnessDelay = time.Minute

// minWitnessRequests is the number of requests that the old code must have answered before it may get all of them.
const minWitnessRequests = 5

// mayBeginWitness reports whether the witness may replace the present work.
func (d *decider) mayBeginWitness() bool {
	switch {
	case d.IsDeploying: // its end brings the missing capacity back
		return false
	case d.Step.Kind == plan.Finish && d.Moment == Working:
		return false
	case d.Share.Of(d.Plan.First) == 0: // it has just been spared
		return false
	case d.awaitsCulprit():
		return false
	}
	return d.isWitnessLeft() && d.Moment < Asking
}

// hasHarmLasted reports whether the harm has lasted for witnessDelay, and no rush explains it. In a rush, a witness
// would take away half of the capacity.
func (in *Input) hasHarmLasted() bool {
	return in.harmTime() >= witnessDelay && in.Now.Sub(in.Load.RushAt) >= witnessDelay
}

// callWitness handles lasting harm while no old code runs.
func (d *decider) callWitness() Action {
	var outlook message.Message
	if d.isWitnessLeft() {
		outlook = textWitnessComes.New(message.Color(d.second()))
	} else if !d.Plan.Verify.AllowsWitness() {
		outlook = textWaitsOut.New(d.patience())
	}
	if a := d.notify(outlook); a.Kind != Stay {
		return a
	}
	switch {
	case !d.hasHarmLasted():
		return Action{}
	case d.mayBeginWitness() && d.isSecondNoBetter():
		return d.beginWitness(d.describeHarm())
	case d.HasOldCodeFailed: // without a way back, the release waits for the end of the harm
		return Action{}
	case d.Phase == LastWatch && !d.isWitnessLeft():
		return d.stopAtEnd()
	}
	return Action{}
}

// stopAtEnd stops a release whose users still fare worse although both colours serve again, if it has no witness.
// An outage looks the same, so the harm gets as much time to end as in the ramp.
func (d *decider) stopAtEnd() Action {
	mayFail := d.Moment != Working && d.Moment != Halted
	if !mayFail || d.harmTime() < d.patience() || !d.hasHarmAtPresentShare() {
		return Action{}
	}
	return d.stop(Unknown, message.Join(d.describeHarm(), textBothNew.New()))
}

// isSecondNoBetter reports whether users would lose nothing with the second colour. A colour that shows neither harm
// nor an advantage first gets time for some requests. After that, it is dead or has no such work.
func (in *Input) isSecondNoBetter() bool {
	advantage := in.Findings.On(finding.WorseLately, in.Plan.First).Evidence
	if in.isHarmOnBothColors() {
		return advantage < stats.Suspicious
	}
	return advantage < stats.Possible && min(in.held(), in.Now.Sub(in.Since)) >= maxSmallShare
}

func (in *Input) beginWitness(harm message.Message) Action {
	reason := message.Join(harm, textWitness.New(message.Color(in.second())))
	return Action{DeployWitness, Event{Kind: Called, Cause: Unknown, Color: in.second(), Reason: reason}}
}

// next gives the old code half of the requests when it has done no worse for a while. A good start does not shorten
// that time, because slowness shows only after the warm-up of a process.
func (m InWitness) next(d *decider) Action {
	if a, hasYielded := d.yieldToOperator(); hasYielded || d.IsUnreadable {
		return a
	}
	hasAnswered := d.unserved(d.second()).Total >= minWitnessRequests
	switch {
	case d.HasPublishFailed:
		d.state.Cover = d.Now.Add(relapseTime)
		return m.resume(d, OldCode, textNoResult.New())
	case d.seemsWorse(d.second()) && !d.failsMore(d.Plan.First):
		if d.held() >= d.patience() {
			return d.askAboutHarm(OldCode, d.Findings.On(finding.WorseAtShare, d.second()).Text)
		}
	case hasAnswered && d.isProvenWorse():
		return d.convict(d.Findings.First(finding.Worse).Text)
	case d.held() >= maxSmallShare:
		return d.experiment(Code, equalLoad, d.describeWitness())
	}
	return Action{}
}

// describeWitness returns the result of old code that has done no worse than the new code.
func (in *Input) describeWitness() message.Message {
	if in.seemsWorse(in.Plan.First) {
		return textWitnessBetter.New()
	}
	return textWitnessNoWorse.New()
}

// next lets the runner replace a witness that has lost its share. A halted release deploys nothing.
func (m InDismissal) next(d *decider) Action {
	if d.IsByHand {
		return d.followPlan()
	}
	if d.Moment == Working || d.Moment == Halted {
		return Action{}
	}
	d.state.RedeploySecondColor()
	reason := textDismiss.New(message.Color(d.second()), m.Reason)
	return Action{DismissWitness, Event{Kind: Dismissed, Cause: OldCode, Color: d.second(), Reason: reason}}
}
