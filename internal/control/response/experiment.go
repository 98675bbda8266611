package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// An experiment changes the share so that one cause of harm is removed, and sees whether users recover. It never
// convicts the code by a recovery alone, because an outage may end at the same time: the verdict must compare both
// colours, or the harm must return with the step twice. Attempts are counted and waits are limited, so each search
// ends in a result or in a question.

// next waits until users have recovered and the verdict has no suspicion. Findings end the experiment earlier.
func (m InExperiment) next(d *decider) Action {
	if d.isWithholding() {
		return m.continueWithholding(d)
	}
	if m.TakesDrainBack && d.Share == m.Share {
		d.state.RestoredAt = d.PublishedAt
	}
	if m.Suspect == Load && d.isRush() {
		m.Suspect = Rush
		d.state.Current = m
	}
	if d.Moment == Asking && !d.IsByHand && d.Share == m.Share && d.isHarmed() { // a question must not delay the proof
		return m.widen(d)
	}
	if a, hasYielded := d.yieldToOperator(); hasYielded {
		return a
	}
	hasKeptShare := d.Share != m.Share && d.Share.Of(d.second()) > 0
	switch {
	case m.TakesDrainBack && hasKeptShare:
		return d.stop(Load, textShareKept.New(m.Reason))
	case !m.TakesDrainBack && m.hasFailed(d.Input):
		return m.awaitPublish(d, m.Suspect)
	case d.IsUnreadable:
		return Action{}
	case d.isHarmed() && isEqual(m.Share):
		return m.awaitRecovery(d)
	case d.isHarmed(), d.awaitsVerdict():
		return m.widen(d)
	case d.isSuspect():
		return d.ask(textUnproven.New())
	case m.awaitsLowerTraffic(d):
		return Action{}
	case m.Suspect != Accepted && d.colorWithoutRequests() != sdk.Neutral:
		return m.awaitRequests(d)
	}
	return m.conclude(d)
}

// colorWithoutRequests returns the colour that has served no user at the present share although the other one has,
// or [sdk.Neutral].
func (in *Input) colorWithoutRequests() sdk.Color {
	for _, color := range sdk.Colors {
		if in.unserved(color).Total == 0 && in.unserved(color.Other()).Total > 0 {
			return color
		}
	}
	return sdk.Neutral
}

// awaitRequests handles an experiment that has not compared the colours. Users may only have left the one that fails.
func (m InExperiment) awaitRequests(d *decider) Action {
	if a := m.widen(d); a.Kind != Stay || d.held() < d.patience() {
		return a
	}
	return d.askAboutHarm(Unknown, textNoRequests.New(message.Color(d.colorWithoutRequests())))
}

// widen gives the old code half of the requests if a small share has led to no verdict. That halves the
// harm, and brings the proof sooner.
func (m InExperiment) widen(d *decider) Action {
	if isEqual(m.Share) || d.held() < maxSmallShare {
		return Action{}
	}
	return d.experiment(m.Suspect, equalLoad, textWiden.New())
}

// awaitRecovery handles harm that the experiment has neither ended nor explained.
func (m InExperiment) awaitRecovery(d *decider) Action {
	if !d.hasHarmAtPresentShare() {
		return Action{}
	}
	blamesDrain := m.TakesDrainBack && m.Suspect != Outside
	switch {
	case blamesDrain && d.held() >= maxRecovery:
		return d.stop(Unknown, textUnrecovered.New(message.Color(d.Plan.First), d.harm().Text))
	case d.harmTime() >= d.patience():
		return d.askAboutHarm(Unknown, textUnknownCause.New(d.describeHarm()))
	}
	return Action{}
}

// awaitsLowerTraffic reports whether the step must wait for the end of a rush. If the rush lasts, the step is tried once.
func (m InExperiment) awaitsLowerTraffic(d *decider) bool {
	if m.Suspect != Rush || d.state.Attempts.ExpectsRelapse {
		return false
	}
	return d.isRush() && d.held() < d.patience()
}

// conclude ends an experiment that has not convicted the new code.
func (m InExperiment) conclude(d *decider) Action {
	switch m.Suspect {
	case Load, Rush:
		return m.concludeLoad(d)
	case Outside:
		return m.concludeOutside(d)
	case ClosedGate:
		return d.stop(ClosedGate, textLosesRuns.New(m.Reason, message.Color(d.Plan.First), textGateFirst.New()))
	case Accepted:
		return m.repeatStep(d, textContinued.New())
	case Bystander:
		d.state.Attempts.Bystanders++
		d.state.Attempts.BystanderEnd = d.Now
		return m.resume(d, Bystander, textCleared.New())
	case Slowness:
		d.state.Attempts.SlownessEnd = d.Now
		return m.resume(d, Slowness, textCleared.New())
	}
	d.state.Attempts.countComparison(d.Now)
	return m.repeatStep(d, textCleared.New())
}

// concludeLoad ends an experiment in which equal load has ended the harm. It names a limit only if the harm has
// returned with the step.
func (m InExperiment) concludeLoad(d *decider) Action {
	attempts := &d.state.Attempts
	hasFallen := m.Suspect == Rush && !d.isRush()
	hasRelapsed := attempts.ExpectsRelapse && !hasFallen
	if hasRelapsed || attempts.Overloads >= maxAttempts {
		return m.nameLimit(d)
	}
	attempts.Overloads++
	attempts.ExpectsRelapse = !hasFallen
	if hasFallen {
		return m.repeatStep(d, textTrafficFell.New())
	}
	return m.repeatStep(d, textRecovered.New())
}

// concludeOutside ends an experiment in which both colours have suffered. If the harm has ended with the move, the
// step may cause it after all, such as through a shared database. So that attempt counts.
func (m InExperiment) concludeOutside(d *decider) Action {
	switch {
	case m.HasHarmOutlasted:
	case d.Phase == FullLoad:
		d.state.Attempts.countComparison(d.Now)
	case d.state.Attempts.Overloads >= maxAttempts:
		return m.nameLimit(d)
	default:
		d.state.Attempts.Overloads++
	}
	return m.repeatStep(d, textHarmEnded.New())
}

// nameLimit lets an operator decide, while both halves have equal load.
func (m InExperiment) nameLimit(d *decider) Action {
	if m.TakesDrainBack {
		return d.stop(Load, textTooSmall.New(m.Reason, message.Color(d.Plan.First)))
	}
	needed := d.Load.Traffic * max(ramp.PartOf(m.Before, sdk.Blue), ramp.PartOf(m.Before, sdk.Green))
	return d.askAboutHarm(Load, textLimit.New(d.state.Carried*d.Load.UsualTraffic, needed))
}

// repeatStep returns to the step, which then has time to show the harm again. A load test begins with its first share.
func (m InExperiment) repeatStep(d *decider, reason message.Message) Action {
	if m.TakesDrainBack && d.state.Approach.HasBegun {
		d.state.Current = nil
		d.state.Approach = Approach{}
		a := d.approach()
		a.Event.Reason = textDrainAgain.New(reason)
		return Action{Store, a.Event}
	}
	if d.Phase == FirstDrain || d.Phase == FullLoad {
		d.state.Cover = d.Now.Add(relapseTime)
	}
	return m.resume(d, m.Suspect, reason)
}

// endSearchForCause applies the answer of an operator to a question about harm.
func (s *State) endSearchForCause(now time.Time) {
	s.Attempts.Withholdings = Withholdings{Count: s.Attempts.Withholdings.Count, MovedAt: now, IsCleared: true}
	switch m := s.Current.(type) {
	case InExperiment:
		m.Suspect = Accepted
		s.Current = m
	case InWitness:
		s.Current = InExperiment{Move: m.Move, Suspect: Accepted, HasWitness: true}
	}
}
