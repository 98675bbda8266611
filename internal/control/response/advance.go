package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
)

// advance ends the wait before or after a step, when its time is over and nothing looks worse.
func (d *decider) advance() Action {
	if !d.Moment.AwaitsResponse() {
		return Action{}
	}
	if d.Phase == Unwatched || d.IsOverridden {
		return d.endApproach()
	}
	least, longest := d.holdTimes()
	needsReports := d.Coverage.IsCompared || least > 0
	switch {
	case needsReports && d.IsUnreadable:
		return Action{}
	case d.held() < least:
		return Action{}
	case d.isUntried():
		return d.proceed()
	}
	if a, isBlocked := d.awaitEndOfDoubt(min(d.held()-least, d.Now.Sub(d.Since))); isBlocked {
		return a
	}
	needsRequests := d.Coverage.AwaitsRequests || d.held() < longest && !d.Coverage.IsStepCleared
	if needsRequests || !d.covers(d.state.Cover) {
		return Action{}
	}
	return d.proceed()
}

// covers reports whether a time has passed, and the verdict has the reports up to it.
func (in *Input) covers(until time.Time) bool {
	if in.Coverage.IsCompared && in.Coverage.ReportedUntil.Before(until) {
		return false
	}
	return !in.Now.Before(until)
}

// awaitEndOfDoubt returns the action of a wait that is over, and whether a suspicion or harm still blocks the step.
func (d *decider) awaitEndOfDoubt(waited time.Duration) (a Action, isBlocked bool) {
	switch {
	case d.AwaitsReports:
		return Action{}, true
	case d.harmBlocksStep() && d.harmTime() > 0:
		if d.harmTime() >= d.patience() && d.hasLastingHarm() {
			a = d.askAboutHarm(Unknown, d.describeHarm())
		}
		return a, true
	case d.awaitsNextBurst():
		return d.askAboutBursts(), true
	case waited >= maxSmallShare && d.lacksComparison():
		return d.beginComparison(Code, true), true
	case (d.looksWorse() || d.doubtsBystander()) && waited < d.patience():
		return Action{}, true
	}
	return d.ask(textUnproven.New()), d.isSuspect()
}

// lacksComparison reports whether a suspicion rests only on the past of the old code, which more time cannot prove.
func (d *decider) lacksComparison() bool {
	restsOnPast := d.isSuspect() && d.isOldCodeIdle()
	if d.Phase != FullLoad || !restsOnPast {
		return false
	}
	return d.state.Attempts.Comparisons == 0 && d.mayChangeShare()
}

// proceed ends a wait.
func (d *decider) proceed() Action {
	if d.Moment == Before {
		return d.approach()
	}
	if d.Phase == LastWatch {
		return d.endLastWatch()
	}
	return Action{Kind: Proceed}
}

func (in *Input) looksWorse() bool {
	if in.Coverage.IsPending || in.Findings.Has(finding.Worse) {
		return true
	}
	return in.Phase.CanStop() && in.isInDoubt()
}

func (in *Input) isInDoubt() bool { return in.isSuspect() || in.harmBlocksStep() }

// isUntried reports whether the step gives a deployed colour its first share. No wait could clear it before that.
func (in *Input) isUntried() bool {
	raisesShare := in.Phase >= Ramp && in.Step.Kind == plan.Share
	return raisesShare && in.Share.Of(in.ColorOnTrial()) == 0
}

// holdTimes returns how long the present share must be in force, and how long it may wait for enough requests.
func (d *decider) holdTimes() (least, longest time.Duration) {
	switch {
	case d.Moment == After:
		return d.pace().After(d.Step), 0
	case d.state.Approach.IsOver:
		return 0, 0
	case d.state.Approach.HasBegun && d.hasMovedBackgroundWork():
		if d.Findings.On(finding.GrowingWait, d.busierColor()).Exists() { // the rates need more time to tell an overload from a burst
			return 2 * fullHold, 0
		}
		return fullHold, 0
	case d.state.Approach.HasBegun:
		return d.pace().ApproachHold(d.Step)
	case d.Phase == FirstDeployment: // a drain that must not wait
		return 0, 0
	}
	return d.pace().Before(d.Step), 0
}

// hasMovedBackgroundWork reports whether the last share of the load test has moved queues or gated jobs.
func (in *Input) hasMovedBackgroundWork() bool {
	isLastShare := in.Phase == FirstDrain && in.Share.Of(in.Plan.First) == 0
	return isLastShare && in.Load.HasBackgroundWork
}
