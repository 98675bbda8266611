package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A fallback and a retest hold a share until the verdict, and then the previous share returns.

const (
	// maxAttempts limits the fallbacks, and the retests for failures. A fault that needs load vanishes in each.
	maxAttempts = 2
	// minComparison is the part of a fallback or a retest that all processes must have reported.
	minComparison = 20 * time.Second
	// relapseTime is how long the new code carries the full load again after a retest for failures.
	relapseTime = 45 * time.Second
	// retestMemory is how long a retest counts for later suspicions of its kind.
	retestMemory = 30 * time.Minute
)

// mayChangeShare reports whether a fallback or a retest may begin. They do not undo the work of an operator.
func (r *responder) mayChangeShare() bool {
	return !r.state.Mode().SuspendsStep() && !r.seen.IsByHand && r.seen.Moment != Asking
}

// fallBack gives a colour that seems to fail the share with which it would begin now.
func (r *responder) fallBack() Action {
	first := r.pace().secondStart()[0]
	if r.seen.Phase == Ramp {
		first = append(r.pace().rampStart(r.firstStep()), r.firstStep())[0]
	}
	isUseful := r.state.Attempts.Fallbacks < maxAttempts && ramp.IsWellBelow(r.candidate(), first, r.seen.Share)
	if !isUseful || !r.mayChangeShare() {
		return Action{}
	}
	r.state.Attempts.Fallbacks++
	return r.hold(FallingBack, first, r.candidate(), "the new code seems to fail, so it returns to the first step")
}

// retest gives the old code a share again, unless recent retests have already cleared the new code.
func (r *responder) retest(f Finding) Action {
	isSlow := r.verdict.RetestPercent == retest.ForSlowness // the gate asks for a share
	allowed := maxAttempts
	if f == WorseThanBaseline {
		if r.seen.Verdict == nil { // no gate would judge the retest
			return r.notify()
		}
		isSlow = r.harm.Limit > 0
		allowed = 1
	}
	if r.now.Sub(r.state.Attempts.FailuresEnd) >= retestMemory {
		r.state.Attempts.FailureRetests = 0
	}
	isUsedUp := r.state.Attempts.FailureRetests >= allowed
	if isSlow { // mild slowness does not interrupt the drain of the old code
		isDraining := r.seen.Step.IsLastToAbort() && r.seen.Moment != Before
		isUsedUp = r.now.Sub(r.state.Attempts.SlownessEnd) < retestMemory || f == WorseThanEarlier && isDraining
	}
	switch {
	case r.state.Mode().SuspendsStep(), r.seen.Share.Of(r.seen.Plan.First.Other()) > 0:
		return Action{}
	case !isUsedUp && r.mayChangeShare():
		return r.beginRetest(isSlow)
	case f == WorseThanBaseline:
		return r.notify()
	case !isSlow:
		return r.ask("the new code looks worse whenever it has all requests")
	}
	return Action{}
}

func (r *responder) beginRetest(isSlow bool) Action {
	percent := retest.ForFailures
	if isSlow {
		percent = retest.ForSlowness
	} else if r.state.Traffic > 0 && r.state.Traffic < retest.LowTraffic {
		percent = retest.ForLowTraffic
	}
	old := r.seen.Plan.First.Other()
	return r.hold(storedRetest, sdk.Both(100-percent).With(old, percent), old, "the old code gets a share again, to compare both colours over the same seconds")
}

// yieldToOperator returns the action of a fallback or a retest that cannot be judged now, and whether that is so.
func (r *responder) yieldToOperator() (a Action, hasYielded bool) {
	if r.seen.IsByHand {
		return r.continueResumption(), true
	}
	// The share is not in force yet, or the new code gets no more traffic before an operator acts.
	return Action{}, r.seen.Moment == Working || r.seen.Moment >= Asking
}

// awaitsVerdict reports whether the comparison at the present share needs more time.
func (r *responder) awaitsVerdict() bool {
	covered := r.verdict.ReportedUntil.Sub(r.seen.PublishedAt)
	isSuspect := len(r.verdict.Names) > 0 && covered < maxSuspicion
	return r.seen.Verdict != nil && (covered < minComparison || isSuspect)
}

// continueFallback ends a fallback that has not convicted the new code.
func (r *responder) continueFallback() Action {
	if a, hasYielded := r.yieldToOperator(); hasYielded || r.awaitsVerdict() {
		return a
	}
	if len(r.verdict.Names) > 0 {
		return r.ask("the new code still looks worse at the first step")
	}
	return r.hold(Resuming, r.state.Hold.Before, r.candidate(), "the suspicion has passed")
}

func (r *responder) continueFailureRetest() Action {
	a, isOver := r.endRetest()
	if isOver {
		r.state.Attempts.FailureRetests++
		r.state.Attempts.FailuresEnd = r.now
		r.state.Cover = r.now.Add(relapseTime)
	}
	return a
}

func (r *responder) continueSlownessRetest() Action {
	a, isOver := r.endRetest()
	if isOver {
		r.state.Attempts.SlownessEnd = r.now
	}
	return a
}

// endRetest ends a retest that has not convicted the new code. A retest that cannot be done counts like one
// without a result, so an operator decides in the end.
func (r *responder) endRetest() (a Action, isOver bool) {
	if a, hasYielded := r.yieldToOperator(); hasYielded || r.awaitsVerdict() && !r.seen.HasHoldFailed {
		return a, false
	}
	return r.hold(Resuming, r.state.Hold.Before, r.candidate(), "the comparison has not shown that the new code is worse"), true
}

// continueResumption returns to the step as soon as the runner has published the share.
func (r *responder) continueResumption() Action {
	if r.seen.Moment == Working {
		return Action{}
	}
	r.state.Hold = Hold{}
	return Action{Kind: Store}
}
