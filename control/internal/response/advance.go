package response

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxSuspicion is how long something may look worse without proof before an operator decides.
const maxSuspicion = 5 * time.Minute

// WaitsBefore reports whether the runner must get [Proceed] before the operation of a step.
func WaitsBefore(step plan.Step) bool {
	return slices.Contains([]plan.Kind{plan.Share, plan.Promote, plan.Close, plan.Finish}, step.Kind)
}

// WaitsAfter reports whether the runner must get [Proceed] after the operation of a step. The verdict then rests on
// the reports that the step has caused, and so includes the last seconds.
func WaitsAfter(step plan.Step) bool { return step.IsLastToAbort() || EndsBalance(step) }

// advance ends the wait before or after a step, when its time is over and nothing looks worse.
func (r *responder) advance() Action {
	if !r.Moment.AwaitsResponse() {
		return Action{}
	}
	if r.Phase == Unwatched || r.IsOverridden {
		return r.endApproach()
	}
	least, longest := r.holdTimes()
	isOverdue := min(r.held()-least, r.now.Sub(r.Since)) >= cmp.Or(r.Patience, maxSuspicion)
	switch {
	case r.IsUnreadable && (r.Verdict != nil || least > 0):
		return Action{}
	case r.held() < least:
		return Action{}
	case r.isUntried():
	case r.AwaitsReports:
		return Action{}
	case r.looksWorse() && !isOverdue:
		return Action{}
	case len(r.verdict.Names) > 0:
		return r.ask("the new code still looks worse, without proof")
	case r.held() < longest && !r.verdict.IsStepCleared:
		return Action{}
	case r.Verdict != nil && r.verdict.ReportedUntil.Before(r.Cover):
		return Action{}
	}
	if r.Moment == Before {
		return r.approach()
	}
	if wasRetested := r.Attempts.FailureRetests > 0 || !r.Attempts.SlownessEnd.IsZero(); wasRetested && r.Step.IsLastToAbort() {
		r.Excused = r.Counts.Sample(time.Time{}, r.Plan.First) // the old code was no better, or an operator has accepted it
	}
	return Action{Kind: Proceed}
}

func (r *responder) looksWorse() bool {
	return r.verdict.IsPending || r.has(Suspect) && r.Phase.CanStop()
}

// candidate returns the colour that is compared with the other one.
func (r *responder) candidate() sdk.Color {
	if r.Phase > FullLoad {
		return r.Plan.First.Other()
	}
	return r.Plan.First
}

// isUntried reports whether the step gives a deployed colour its first share. No wait could clear it before that.
func (r *responder) isUntried() bool {
	return r.Phase >= Ramp && r.Step.Kind == plan.Share && r.Share.Of(r.candidate()) == 0
}

// holdTimes returns how long the present share must be in force, and how long it may wait for enough requests.
func (r *responder) holdTimes() (least, longest time.Duration) {
	switch {
	case r.Moment == After:
		return r.pace().After(r.Step), 0
	case r.Approach.IsOver:
		return 0, 0
	case r.Approach.HasBegun:
		return r.pace().ApproachHold(r.Step)
	case r.Phase == FirstDeployment: // a drain that must not wait
		return 0, 0
	}
	return r.pace().Before(r.Step), 0
}

// approach moves to the next share before the step, or lets the step begin.
func (r *responder) approach() Action {
	color, reason := r.candidate(), "the ramp begins with few requests"
	switch r.Phase {
	case FirstDeployment:
		return r.endApproach()
	case FirstDrain:
		color, reason = r.Plan.First.Other(), "load test"
		r.Carried = ramp.PartOf(r.Share, color)
	case SecondColor:
		reason = "the second colour begins with few requests"
	}
	left := r.Approach.Left
	if !r.Approach.HasBegun {
		left = slices.DeleteFunc(r.pace().Approach(r.Step, r.firstStep()), func(s Share) bool { return ramp.PartOf(s, color) < ramp.PartOf(r.Share, color) })
	}
	if len(left) == 0 {
		return r.endApproach()
	}
	r.Approach = Approach{HasBegun: true, Left: left[1:]}
	return r.hold(Approaching, left[0], color, reason)
}

// endApproach lets the step begin. The end of an approach is stored first, so that no runner returns to its share.
func (r *responder) endApproach() Action {
	if !r.Approach.HasBegun || r.Approach.IsOver {
		return Action{Kind: Proceed}
	}
	r.Approach, r.Hold = Approach{HasBegun: true, IsOver: true}, Hold{}
	return Action{Kind: Store}
}

// hold replaces the present share. The text of the action names the part of a colour.
func (r *responder) hold(purpose Purpose, share Share, color sdk.Color, reason string) Action {
	r.Hold = Hold{Purpose: purpose, Share: share, Before: r.Share}
	return Action{Store, fmt.Sprintf("%s: %s gets %.3g%%", reason, color, 100*ramp.PartOf(share, color))}
}
