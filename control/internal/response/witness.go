package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/internal/stats"
	"github.com/bluegreen-go/bluegreen/control/plan"
)

// After the second deployment, no old code runs that could show whether the new code causes harm. So the second
// colour gets the old code again, as a witness. The release then returns to the end of its verification, where an
// ordinary experiment compares both colours.
//
// The data and the hosts have changed since the old code ran, so it is not trusted. It replaces no half that works,
// it begins with few requests under the brake, and the new code returns if it does worse.

// witnessDelay is how long harm must last before the runner deploys a witness, or stops the release without one.
const witnessDelay = time.Minute

// minWitnessRequests is the number of requests that the old code must have answered before it may get all of them.
const minWitnessRequests = 5

// hasWitness reports whether the release can still deploy a witness.
func (r *responder) hasWitness() bool {
	return r.state.MayWitness && r.seen.CanRestore && r.seen.Phase >= SecondDeployment && !r.seen.IsByHand
}

// awaitsWitness reports whether the first colour suffers too, so that a finding on the second one is not about its hosts.
func (r *responder) awaitsWitness() bool { return r.hasWitness() && r.isHarmed() }

// mayBeginWitness reports whether the witness may replace the present work. It lets a deployment end, because that
// brings the missing capacity back.
func (r *responder) mayBeginWitness() bool {
	isFinishing := r.seen.Step.Kind == plan.Finish && r.seen.Moment == Working
	isFirstServing := r.seen.Share.Of(r.seen.Plan.First) > 0 // it may just have been spared
	return r.hasWitness() && isFirstServing && r.seen.Moment < Asking && !r.seen.IsDeploying && !isFinishing
}

// hasHarmLasted reports whether the harm has lasted for witnessDelay, and no rush explains it. In a rush, a witness
// would take away half of the capacity.
func (r *responder) hasHarmLasted() bool {
	return r.harmTime() >= witnessDelay && r.now.Sub(r.state.Episode.RushAt) >= witnessDelay
}

// callWitness handles lasting harm while no old code runs.
func (r *responder) callWitness() Action {
	if a := r.notify(r.describeWitness()); a.Kind != Stay {
		return a
	}
	switch {
	case !r.hasHarmLasted():
		return Action{}
	case r.mayBeginWitness() && r.isSecondNoBetter():
		return r.beginWitness()
	case r.seen.Phase == LastWatch && !r.hasWitness() && !r.seen.HasOldCodeFailed: // without a way back, the release waits for the end of the harm
		return r.stopAtEnd()
	}
	return Action{}
}

// isSecondNoBetter reports whether users would lose nothing with the second colour. A colour that shows neither harm
// nor an advantage first gets time for some requests. After that, it is dead or has no such work.
func (r *responder) isSecondNoBetter() bool {
	advantage := r.contrast(r.seen.Plan.First, r.now.Add(-time.Minute)).Evidence()
	if r.isHarmOnBothColors() {
		return advantage < stats.Suspicious
	}
	return advantage < stats.Possible && min(r.held(), r.now.Sub(r.seen.Since)) >= maxSmallShare
}

func (r *responder) describeWitness() message.Message {
	if !r.hasWitness() {
		return message.Message{}
	}
	return textWitnessComes.New(message.Color(r.seen.Plan.First.Other()))
}

func (r *responder) beginWitness() Action { return r.beginWitnessFor(harmMessage(r.harm)) }

func (r *responder) beginWitnessFor(harm message.Message) Action {
	second := r.seen.Plan.First.Other()
	reason := message.Join(harm, textWitness.New(message.Color(second)))
	return Action{DeployWitness, Event{Kind: Called, Cause: Unknown, Color: second, Reason: reason}}
}

// continueWitness raises the share of the old code when that does better, or has done no worse for a while. Until
// then no finding counts, because each reaction would give the old code more requests.
func (r *responder) continueWitness() Action {
	if a, hasYielded := r.yieldToOperator(); hasYielded || r.seen.IsUnreadable {
		return a
	}
	first := r.seen.Plan.First
	second := first.Other()
	since := r.seen.PublishedAt
	hasAnswered := r.unserved(since, second).Total >= minWitnessRequests
	switch {
	case r.seen.HasHoldFailed:
		return r.repeatStep(textNoResult.New())
	case r.contrast(second, since).Evidence() >= stats.Noticeable && !r.failsMore(first):
		if r.held() >= r.patience() {
			return r.askAboutHarm(OldCode, r.contrast(second, since).Message())
		}
	case hasAnswered && r.has(Worse):
		return r.react(Abort, Worse)
	case r.contrast(first, since).Evidence() >= stats.Noticeable:
		if percent := plan.Percent(witnessGrowth * wholeShare * ramp.PartOf(r.seen.Share, second)); percent < wholeShare/2 {
			return r.experiment(OldCode, percent.Split(second), textWitnessBetter.New())
		}
		return r.experiment(Code, equalLoad, textWitnessBetter.New())
	case r.held() >= maxSmallShare:
		return r.experiment(Code, equalLoad, textWitnessNoWorse.New())
	}
	return Action{}
}

// continueDismissal lets the runner replace a witness that has lost its share. A halted release deploys nothing.
func (r *responder) continueDismissal() Action {
	if r.seen.IsByHand {
		return r.continueResumption()
	}
	if r.seen.Moment == Working || r.seen.Moment == Halted {
		return Action{}
	}
	second := r.seen.Plan.First.Other()
	reason := textDismiss.New(message.Color(second), r.state.Hold.reason())
	r.state.Hold = Hold{}
	r.state.Asked = nil
	return Action{DismissWitness, Event{Kind: Dismissed, Cause: OldCode, Color: second, Reason: reason}}
}

// DuringWitness returns the state in which the second colour gets the old code.
func (s State) DuringWitness() State {
	s.MayWitness = false
	s.Hold = Hold{}
	s.Approach = Approach{}
	s.Attempts = Attempts{}
	return s
}

// AfterWitness returns the state in which the old code is open again, and gets its first requests. The harm
// has its whole time again before a question.
func (s State) AfterWitness(p *plan.Plan, now time.Time) State {
	s.Hold = Hold{Purpose: Experimenting, Suspect: OldCode, Share: s.Pace(p).witnessStart(), Before: Share{}.With(p.First, 1), IsWitness: true}
	if !s.Episode.Since.IsZero() {
		s.Episode.Since = now
	}
	return s
}
