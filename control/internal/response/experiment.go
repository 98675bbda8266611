package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/control/internal/stats"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// An experiment changes the share so that one cause of harm is removed, and sees whether users recover. It never
// convicts the code by a recovery alone, because an outage may end at the same time: the verdict must compare both
// colours, or the harm must return with the step twice. Attempts are counted and waits are limited, so each search
// ends in a result or in a question.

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

// mayBeginExperiment reports whether an experiment may begin, or may replace the present one.
func (r *responder) mayBeginExperiment() bool {
	isReplaceable := r.state.Mode() == Experimenting && !r.seen.IsByHand && r.seen.Moment != Asking
	return isReplaceable || r.mayChangeShare()
}

// experiment begins an experiment, or changes the present one.
func (r *responder) experiment(suspect Cause, share Share, reason message.Message) Action {
	e := Event{Cause: suspect, Color: r.seen.Plan.First.Other(), Share: share, Reason: reason}
	if r.seen.Phase == FirstDrain {
		e.Color = r.seen.Plan.First
		return r.move(storedRestore, e)
	}
	return r.move(Experimenting, e)
}

// isOldCodeIdle reports whether the new code has all requests, and no experiment is about to change that.
func (r *responder) isOldCodeIdle() bool {
	return !r.state.Mode().SuspendsStep() && r.seen.Share.Of(r.seen.Plan.First.Other()) == 0
}

// compare gives the old code a share again, unless recent comparisons have had no result.
func (r *responder) compare(f Finding) Action {
	if r.now.Sub(r.state.Attempts.FailuresEnd) >= experimentMemory {
		r.state.Attempts.FailureRetests = 0
	}
	switch {
	case !r.isOldCodeIdle() && f == WorseThanBaseline && r.state.Mode() == Following: // the harm blocks the full load
		return r.notify()
	case !r.isOldCodeIdle():
		return Action{}
	case f == WorseThanEarlier && r.verdict.RetestPercent == retest.ForSlowness:
		isDraining := r.seen.Step.IsLastToAbort() && r.seen.Moment != Before
		if isDraining { // mild slowness does not interrupt the drain of the old code
			return Action{}
		}
		return r.compareDurations()
	case r.state.Attempts.FailureRetests >= maxAttempts:
		return r.judgeRelapse(f)
	case r.seen.Verdict != nil && r.mayChangeShare():
		return r.beginComparison(Code, f == WorseThanBaseline && r.harm.Limit > 0)
	case f == WorseThanBaseline:
		return r.notify()
	}
	return Action{}
}

func (r *responder) compareDurations() Action {
	if r.now.Sub(r.state.Attempts.SlownessEnd) < experimentMemory || !r.mayChangeShare() {
		return Action{}
	}
	return r.beginComparison(Slowness, true)
}

// beginComparison gives the old code a small share, so that a fault that needs load remains.
func (r *responder) beginComparison(suspect Cause, needsEqualLoad bool) Action {
	percent := retest.ForFailures
	if needsEqualLoad {
		percent = retest.ForSlowness
	} else if r.state.Traffic > 0 && r.state.Traffic < retest.LowTraffic {
		percent = retest.ForLowTraffic
	}
	share := sdk.Both(100-percent).With(r.seen.Plan.First.Other(), percent)
	return r.experiment(suspect, share, textCompare.New())
}

// judgeRelapse handles harm that has ended in each comparison, and has returned with the full load each time.
func (r *responder) judgeRelapse(f Finding) Action {
	if f == WorseThanEarlier {
		if r.harm != nil { // the baseline decides if the harm lasts
			return Action{}
		}
		return r.ask(textRelapse.New())
	}
	isPrompt := r.harm.Since.Sub(r.state.Attempts.FailuresEnd) < relapseTime
	if isPrompt && r.isLoadCarried() && !r.seen.IsByHand {
		return r.convict(textRelapseConvicts.New(harmMessage(r.harm)))
	}
	return r.askAboutHarm(Unknown, textDetail.New(textRelapse.New(), harmMessage(r.harm)))
}

// awaitOutside keeps as much capacity open as it can, tells people, and asks them if the harm lasts.
func (r *responder) awaitOutside() Action {
	hasFound := r.state.Hold.Suspect == Outside || r.seen.Phase == Ramp && r.state.Mode() != Experimenting
	switch {
	case r.seen.Phase == FirstDrain && !r.state.TakesDrainBack():
		return r.equalize()
	case !hasFound && r.contrast(r.busierColor().Other(), r.seen.PublishedAt).Evidence() >= stats.Noticeable && !isEqual(r.seen.Share):
		return Action{} // equal load would send users to the colour that seems to do worse
	case !hasFound && r.mayBeginExperiment():
		return r.experiment(Outside, equalLoad, textOutside.New())
	case hasFound && r.state.Mode() == Experimenting && r.hasHarmAtPresentShare() && isEqual(r.seen.Share):
		r.state.Hold.HasHarmOutlasted = true
	}
	if r.harmTime() >= r.patience() {
		return r.askAboutHarm(Outside, textDetail.New(textOutside.New(), harmMessage(r.harm)))
	}
	a := r.notify(textAwaitsEnd.New(textOutside.New()))
	a.Event.Cause = Outside
	return a
}

// continueExperiment waits until users have recovered and the verdict has no suspicion. Findings end it earlier.
func (r *responder) continueExperiment() Action {
	if r.state.TakesDrainBack() && r.seen.Share == r.state.Hold.Share {
		r.state.RestoredAt = r.seen.PublishedAt
	}
	if r.state.Hold.Suspect == Load && r.isRush() {
		r.state.Hold.Suspect = Rush
	}
	if a, hasYielded := r.yieldToOperator(); hasYielded {
		return a
	}
	switch {
	case r.state.TakesDrainBack() && r.hasKeptShare():
		return r.stop(Load, textShareKept.New(r.state.Hold.reason()))
	case r.hasMoveFailed() && !r.state.TakesDrainBack():
		return r.awaitMove()
	case r.seen.IsUnreadable:
		return Action{}
	case r.isHarmed() && isEqual(r.state.Hold.Share):
		return r.awaitRecovery()
	case r.isHarmed(), r.awaitsVerdict():
		return r.widenComparison()
	case len(r.verdict.Names) > 0:
		return r.ask(textUnproven.New())
	case r.awaitsLowerTraffic():
		return Action{}
	}
	return r.conclude()
}

// widenComparison gives the old code half of the requests if a small share has led to no verdict. That halves the
// harm, and brings the proof sooner.
func (r *responder) widenComparison() Action {
	if isEqual(r.state.Hold.Share) || r.held() < maxSmallShare {
		return Action{}
	}
	return r.experiment(r.state.Hold.Suspect, equalLoad, textWiden.New())
}

// awaitRecovery handles harm that the experiment has neither ended nor explained.
func (r *responder) awaitRecovery() Action {
	if !r.hasHarmAtPresentShare() {
		return Action{}
	}
	hasBrokenDown := r.state.TakesDrainBack() && r.state.Hold.Suspect != Outside && r.held() >= maxRecovery
	switch {
	case hasBrokenDown:
		return r.stop(Unknown, textUnrecovered.New(message.Color(r.seen.Plan.First), r.harm.Message()))
	case r.harmTime() >= r.patience():
		return r.askAboutHarm(Unknown, textUnknownCause.New(harmMessage(r.harm)))
	}
	return Action{}
}

// conclude ends an experiment that has not convicted the new code.
func (r *responder) conclude() Action {
	switch r.state.Hold.Suspect {
	case Load, Rush:
		return r.concludeLoad()
	case Outside:
		return r.concludeOutside()
	case ClosedGate:
		return r.stopForLostRuns()
	case Accepted:
		return r.repeatStep(textContinued.New())
	case Slowness:
		r.state.Attempts.SlownessEnd = r.now
		return r.resume(textCleared.New())
	}
	r.countComparison()
	return r.repeatStep(textCleared.New())
}

func (r *responder) countComparison() {
	r.state.Attempts.FailureRetests++
	r.state.Attempts.FailuresEnd = r.now
}

// concludeOutside ends an experiment in which both colours have suffered. If the harm has ended with the move, the
// step may cause it after all, such as through a shared database. So that attempt counts.
func (r *responder) concludeOutside() Action {
	switch {
	case r.state.Hold.HasHarmOutlasted:
	case r.seen.Phase == FullLoad:
		r.countComparison()
	case r.state.Attempts.Overloads >= maxAttempts:
		return r.nameLimit()
	default:
		r.state.Attempts.Overloads++
	}
	return r.repeatStep(textHarmEnded.New())
}

// repeatStep returns to the step, which then has time to show the harm again. A load test begins with its first share.
func (r *responder) repeatStep(reason message.Message) Action {
	if r.state.TakesDrainBack() && r.state.Approach.HasBegun {
		r.state.Hold = Hold{}
		r.state.Approach = Approach{}
		a := r.approach()
		a.Event.Reason = textDrainAgain.New(reason)
		return Action{Store, a.Event}
	}
	if r.seen.Phase == FirstDrain || r.seen.Phase == FullLoad {
		r.state.Cover = r.now.Add(relapseTime)
	}
	return r.resume(reason)
}
