package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Each move begins with [decider.newMove], and [Move.judge] runs before any other rule. So no mode can keep a share for
// which users fare worse, not even while it waits for an operator.

// minComparison is the part of a fallback or an experiment that all processes must have reported.
const minComparison = 20 * time.Second

// mayChangeShare reports whether a fallback or an experiment may begin.
func (d *decider) mayChangeShare() bool {
	if d.IsByHand || d.hasJustTakenBack() {
		return false
	}
	return !d.state.Mode().SuspendsStep()
}

// mayBeginExperiment reports whether an experiment may begin, or may replace the present one.
func (d *decider) mayBeginExperiment() bool {
	if d.state.Mode() == Experimenting {
		return !d.IsByHand
	}
	return d.mayChangeShare()
}

// raisesNewCodeInQuestion reports whether a share would give the new code more requests while an operator decides on it.
func (in *Input) raisesNewCodeInQuestion(share Share) bool {
	hasBothCodes := in.Phase == Ramp || in.Phase == FullLoad
	return in.Moment == Asking && hasBothCodes && ramp.PartOf(share, in.Plan.First) > ramp.PartOf(in.Share, in.Plan.First)
}

// hasJustTakenBack reports whether a move has failed so recently that an operator decides before the next one.
func (d *decider) hasJustTakenBack() bool {
	return d.Now.Sub(d.state.Attempts.TakenBackAt) < d.patience()
}

// hasLeftThisShare reports whether the last fallback or experiment has begun at the present share.
func (d *decider) hasLeftThisShare() bool {
	return d.state.Attempts.LeftShare == d.Share
}

// newMove returns a move to a share. A move that follows another one keeps the way back to the step.
func (d *decider) newMove(share Share) Move {
	m := Move{Share: share, Before: d.Share, From: d.Share, Unserved: d.Findings.First(finding.ServedLately).Unserved()}
	if last, isMoving := d.state.Current.(moving); isMoving {
		m.Before = last.move().Before
	}
	return m
}

// enter changes the mode, and lets the runner store that. It adds the share of the mode to the event.
func (d *decider) enter(m ModeState, e Event) Action {
	d.state.Current = m
	e.Share = m.share()
	return Action{Store, e}
}

// experiment begins an experiment after the first drain, or changes the present one.
func (d *decider) experiment(suspect Cause, share Share, reason message.Message) Action {
	if d.Phase == FirstDrain {
		return d.takeDrainBack(suspect, reason, d.state.Experiment().Reason)
	}
	if d.raisesNewCodeInQuestion(share) {
		return Action{}
	}
	m := InExperiment{Move: d.newMove(share), Suspect: suspect, HasWitness: d.state.HasWitness()}
	return d.enter(m, Event{Kind: Moved, Cause: suspect, Color: d.second(), Reason: reason})
}

// takeDrainBack begins the experiment that gives the first colour its half again.
func (d *decider) takeDrainBack(suspect Cause, reason, reasonToStop message.Message) Action {
	m := InExperiment{Move: d.newMove(equalLoad), Suspect: suspect, TakesDrainBack: true, Reason: reasonToStop}
	return d.enter(m, Event{Kind: Moved, Cause: suspect, Color: d.Plan.First, Reason: reason})
}

// judge takes the move back if users fare worse for it.
func (m Move) judge(d *decider) Action {
	isInForce := ramp.PartOf(d.Share, sdk.Blue) == ramp.PartOf(m.Share, sdk.Blue) && !d.IsByHand
	if !isInForce || m.gainer() == sdk.Neutral {
		return Action{}
	}
	figures := m.proofOfWorse(d)
	if figures.IsZero() {
		return Action{}
	}
	e := Event{Kind: TakenBack, Cause: Unknown, Color: m.gainer(), Reason: textTakenBack.New(figures)}
	d.state.Attempts.TakenBackAt = d.Now
	if sparing, isSparing := d.state.Current.(InSparing); isSparing { // the question about the processes still follows
		sparing.Move = Move{Share: m.From, Before: m.Before}
		return d.enter(sparing, e)
	}
	d.state.Attempts.Withholdings.forgetResults()
	hasBothCodes := d.Phase == Ramp || d.Phase == FullLoad
	if hasBothCodes && e.Color == d.second() {
		e.Cause = OldCode
	}
	if d.state.HasWitness() {
		return d.enter(InDismissal{m.Before, figures}, e)
	}
	return d.enter(InResumption{m.Before}, e)
}

// proofOfWorse returns the figures that show that users fare worse for the move; zero without proof.
func (m Move) proofOfWorse(d *decider) (figures message.Message) {
	gainer := m.gainer()
	before := m.Unserved
	after := d.unserved(sdk.Blue).Plus(d.unserved(sdk.Green))
	switch {
	case d.state.Mode() == Sparing:
		// The other colour may have no requests to compare with. The past proves something only while it is recent.
		isRecent := d.Moment != Asking && d.held() < maxRecovery
		if isRecent && stats.EvidenceOfWorse(after, before) >= stats.Certain {
			figures = textUnserved.New(after.Bad, after.Total, before.Bad, before.Total)
		}
	case d.isWithholding():
		figures = m.proofAgainstWithholding(d)
	case d.state.HasWitness() && d.Findings.On(finding.StallsAlone, gainer).Exists():
		figures = d.harmOn(gainer).Text
	case d.state.Experiment().Suspect.isLoad() && after.Rate() < before.Rate():
		// The relief of the busy colour outweighs the harm on the other one.
	case d.harmOn(gainer).Exists() && !d.failsMore(gainer.Other()):
		if f := d.Findings.On(finding.WorseLately, gainer); f.IsCertain() {
			figures = f.Text
		}
	}
	return figures
}

// yieldToOperator returns the action of a fallback or an experiment that cannot be judged now, and whether that is so.
func (d *decider) yieldToOperator() (a Action, hasYielded bool) {
	if d.IsByHand {
		return d.followPlan(), true
	}
	// The share is not in force yet, or the new code gets no more traffic before an operator acts.
	return Action{}, d.Moment == Working || d.Moment >= Asking
}

// awaitsVerdict reports whether the comparison at the present share needs more time.
func (in *Input) awaitsVerdict() bool {
	covered := in.Coverage.ReportedUntil.Sub(in.PublishedAt)
	switch {
	case !in.Coverage.IsCompared:
		return in.held() < briefHold
	case in.Findings.Has(finding.Worse):
		return true
	case in.isSuspect():
		return covered < maxSuspicion
	}
	return covered < minComparison
}

// hasFailed reports whether the runner has tried in vain to publish the share.
func (m Move) hasFailed(in *Input) bool { return in.HasPublishFailed && in.Share != m.Share }

// awaitPublish handles a move that could not be made, which is no result. The runner keeps trying while its reason lasts.
func (m Move) awaitPublish(d *decider, suspect Cause) Action {
	switch {
	case d.hasLastingHarm():
		return d.askAboutHarm(Unknown, textDetail.New(textNoResult.New(), d.describeHarm()))
	case d.isSuspect():
		return d.ask(textNoResult.New())
	case d.isHarmed(), d.IsUnreadable:
		return Action{}
	case suspect == Slowness: // mild slowness must not delay the release for ever
		d.state.Attempts.SlownessEnd = d.Now
	case suspect == Bystander:
		d.state.Attempts.BystanderEnd = d.Now
	}
	return m.resume(d, suspect, textNoResult.New())
}

// resume brings the share of the step back.
func (m Move) resume(d *decider, suspect Cause, reason message.Message) Action {
	return d.enter(InResumption{m.Before}, Event{Kind: Resumed, Cause: suspect, Color: d.ColorOnTrial(), Reason: reason})
}

// followPlan ends the mode as soon as the runner no longer publishes its share.
func (d *decider) followPlan() Action {
	if d.Moment == Working {
		return Action{}
	}
	d.state.Current = nil
	return Action{Kind: Store}
}
