package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A detour is a fallback or a retest. It holds a share until the verdict, and then the previous share returns.

const (
	// maxAttempts limits the fallbacks, and the retests for failures. A fault that needs load vanishes in each.
	maxAttempts = 2
	// minDetour is the part of a detour that all processes must have reported.
	minDetour = 20 * time.Second
	// relapseTime is how long the new code carries the full load again after a retest for failures.
	relapseTime = 45 * time.Second
	// retestMemory is how long a retest counts for later suspicions of its kind.
	retestMemory = 30 * time.Minute
)

func (r *responder) isInDetour() bool { return r.Hold.Purpose != "" && r.Hold.Purpose != Approaching }

// mayDetour reports whether the runner may change the share. It does not undo the work of an operator.
func (r *responder) mayDetour() bool { return !r.isInDetour() && !r.IsByHand && r.Moment != Asking }

// fallBack gives a colour that seems to fail the share with which it would begin now.
func (r *responder) fallBack() Action {
	first := r.pace().secondStart()[0]
	if r.Phase == Ramp {
		first = append(r.pace().rampStart(r.firstStep()), r.firstStep())[0]
	}
	if !r.mayDetour() || r.Attempts.Fallbacks >= maxAttempts || !ramp.IsWellBelow(r.candidate(), first, r.Share) {
		return Action{}
	}
	r.Attempts.Fallbacks++
	return r.hold(FallingBack, first, r.candidate(), "the new code seems to fail, so it returns to the first step")
}

// retest gives the old code a share again, unless recent retests have already cleared the new code.
func (r *responder) retest(f Finding) Action {
	percent, allowed := r.verdict.RetestPercent, maxAttempts
	if f == WorseThanBaseline {
		if percent, allowed = retest.ForFailures, 1; r.harm.Limit > 0 {
			percent = retest.ForSlowness
		}
		if r.Verdict == nil { // no gate would judge the retest
			return r.notify()
		}
	}
	if r.now.Sub(r.Attempts.FailuresEnd) >= retestMemory {
		r.Attempts.FailureRetests = 0
	}
	isUsedUp := r.Attempts.FailureRetests >= allowed
	if percent == retest.ForSlowness { // mild slowness does not interrupt the drain of the old code
		isUsedUp = r.now.Sub(r.Attempts.SlownessEnd) < retestMemory || f == WorseThanEarlier && r.Step.IsLastToAbort() && r.Moment != Before
	}
	switch old := r.Plan.First.Other(); {
	case r.isInDetour(), r.Share.Of(old) > 0:
		return Action{}
	case !isUsedUp && r.mayDetour():
		if r.Traffic > 0 && r.Traffic < retest.LowTraffic {
			percent = max(percent, retest.ForLowTraffic)
		}
		return r.hold(Retesting, sdk.Both(100-percent).With(old, percent), old, "the old code gets a share again, to compare both colours over the same seconds")
	case f == WorseThanBaseline:
		return r.notify()
	case percent == retest.ForFailures:
		return r.ask("the new code looks worse whenever it has all requests")
	}
	return Action{}
}

// continueDetour ends a detour that has not convicted the new code. A retest that cannot be done counts like one
// without a result, so an operator decides in the end.
func (r *responder) continueDetour() Action {
	covered, looksWorse := r.verdict.ReportedUntil.Sub(r.PublishedAt), len(r.verdict.Names) > 0
	switch {
	case r.Moment == Working: // the share is not in force yet
		return Action{}
	case r.IsByHand, r.Hold.Purpose == Resuming:
		r.Hold = Hold{}
		return Action{Kind: Store}
	case r.Moment >= Asking: // the new code gets no more traffic before an operator acts
		return Action{}
	case r.Verdict == nil, r.HasHoldFailed && r.Hold.Purpose == Retesting:
	case covered < minDetour, looksWorse && covered < maxSuspicion:
		return Action{}
	case looksWorse && r.Hold.Purpose == FallingBack:
		return r.ask("the new code still looks worse at the first step")
	}
	if r.Hold.Purpose == FallingBack {
		return r.hold(Resuming, r.Hold.Before, r.candidate(), "the suspicion has passed")
	}
	if r.Hold.Share.Of(r.Plan.First.Other()) == retest.ForSlowness {
		r.Attempts.SlownessEnd = r.now
	} else {
		r.Attempts.FailureRetests++
		r.Attempts.FailuresEnd, r.Cover = r.now, r.now.Add(relapseTime)
	}
	return r.hold(Resuming, r.Hold.Before, r.candidate(), "the comparison has not shown that the new code is worse")
}
