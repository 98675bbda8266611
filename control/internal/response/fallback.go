package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
)

// A fallback and an experiment hold a share until they have a result, and then the previous share returns.

const (
	// maxAttempts limits the fallbacks, and the experiments of one kind. A fault that needs load vanishes in each.
	maxAttempts = 2
	// minComparison is the part of a fallback or an experiment that all processes must have reported.
	minComparison = 20 * time.Second
)

// mayChangeShare reports whether a fallback or an experiment may begin. They do not undo the work of an operator.
func (r *responder) mayChangeShare() bool {
	return !r.state.Mode().SuspendsStep() && !r.seen.IsByHand && r.seen.Moment != Asking && !r.hasJustTakenBack()
}

// fallBack gives a colour that seems to fail the share with which it would begin now. Failures that return with
// the same share need its load, so a second fallback would only hide them.
func (r *responder) fallBack() Action {
	first := r.pace().secondStart()[0]
	if r.seen.Phase == Ramp {
		first = append(r.pace().rampStart(r.firstStep()), r.firstStep())[0]
	}
	isUsedUp := r.state.Attempts.Fallbacks >= maxAttempts || r.hasLeftThisShare()
	isUseful := ramp.IsWellBelow(r.candidate(), first, r.seen.Share) && !r.awaitsWitness()
	if isUsedUp || !isUseful || !r.mayChangeShare() {
		return Action{}
	}
	r.state.Attempts.Fallbacks++
	r.state.Attempts.LeftShare = r.seen.Share
	return r.move(FallingBack, Event{Color: r.candidate(), Share: first, Reason: textFallBack.New()})
}

// hasLeftThisShare reports whether the last fallback or experiment has begun at the present share.
func (r *responder) hasLeftThisShare() bool {
	return r.state.Attempts.LeftShare == r.seen.Share
}

// yieldToOperator returns the action of a fallback or an experiment that cannot be judged now, and whether that is so.
func (r *responder) yieldToOperator() (a Action, hasYielded bool) {
	if r.seen.IsByHand {
		return r.continueResumption(), true
	}
	// The share is not in force yet, or the new code gets no more traffic before an operator acts.
	return Action{}, r.seen.Moment == Working || r.seen.Moment >= Asking
}

// awaitsVerdict reports whether the comparison at the present share needs more time.
func (r *responder) awaitsVerdict() bool {
	if r.seen.Verdict == nil {
		return r.held() < briefHold
	}
	covered := r.verdict.ReportedUntil.Sub(r.seen.PublishedAt)
	isSuspect := len(r.verdict.Names) > 0 && covered < maxSuspicion
	return covered < minComparison || isSuspect || r.verdict.Failure != ""
}

// continueFallback ends a fallback that has not convicted the new code.
func (r *responder) continueFallback() Action {
	if a, hasYielded := r.yieldToOperator(); hasYielded {
		return a
	}
	switch {
	case r.hasMoveFailed():
		return r.awaitMove()
	case r.awaitsVerdict():
		return Action{}
	case len(r.verdict.Names) > 0:
		return r.ask(textWorseAtFirstStep.New())
	}
	return r.resume(textSuspicionPassed.New())
}

// hasMoveFailed reports whether the runner has tried in vain to publish the share of the mode.
func (r *responder) hasMoveFailed() bool {
	return r.seen.HasHoldFailed && r.seen.Share != r.state.Hold.Share
}

// awaitMove handles a move that could not be made, which is no result. The runner keeps trying while its reason lasts.
func (r *responder) awaitMove() Action {
	switch {
	case r.hasLastingHarm():
		return r.askAboutHarm(Unknown, textDetail.New(textNoResult.New(), harmMessage(r.harm)))
	case len(r.verdict.Names) > 0:
		return r.ask(textNoResult.New())
	case r.isHarmed(), r.seen.IsUnreadable:
		return Action{}
	case r.state.Hold.Suspect == Slowness: // mild slowness must not hold the release for ever
		r.state.Attempts.SlownessEnd = r.now
	}
	return r.resume(textNoResult.New())
}

// resume brings the share back that a fallback or an experiment has replaced.
func (r *responder) resume(reason message.Message) Action {
	return r.hold(Resuming, Event{Kind: Resumed, Cause: r.state.Hold.Suspect, Color: r.candidate(), Share: r.state.Hold.Before, Reason: reason})
}

// continueResumption returns to the step as soon as the runner has published the share.
func (r *responder) continueResumption() Action {
	if r.seen.Moment == Working {
		return Action{}
	}
	r.state.Hold = Hold{}
	return Action{Kind: Store}
}
