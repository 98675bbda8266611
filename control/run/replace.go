package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Replaced describes the unfinished release that a release has replaced.
type Replaced struct {
	Release string `yaml:"release" json:"release"`
	// First is the colour that was drained, or was closest to it. It gets the new code first, whatever
	// the plan says.
	First sdk.Color `yaml:"first" json:"first"`
}

// Replace is like [Runner.BeginStage], but also replaces a release that is aborted, paused, has failed or
// has no runner. If the new code of that release has traffic and has not been accepted, Replace aborts it
// first. The new release continues with the colour that is drained.
func (r *Runner) Replace(ctx context.Context, text, stage string) (*Record, error) {
	b, err := r.prepareRelease(ctx, text, stage)
	if err != nil {
		return nil, err
	}
	if b.previousRelease == nil || b.previousRelease.State.Over() {
		return r.BeginStage(ctx, text, stage)
	}
	if err := r.checkStopped(ctx, b.previousRelease); err != nil {
		return nil, err
	}
	if err := checkReplacement(b); err != nil {
		return nil, err
	}
	if _, err := r.prepareConfig(ctx, b.record); err != nil { // before anything is aborted
		return nil, err
	}
	if b.previousRelease.State.Status != Aborted && !b.previousRelease.hasPassedVerification() {
		if _, err := r.Abort(ctx, b.record.Channel, "replaced by release "+b.record.Release()); err != nil {
			return nil, err
		}
		return r.Replace(ctx, text, stage)
	}
	if b.channelDoc.IsActive() {
		b.record.Replaces = &Replaced{Release: b.previousRelease.Release(), First: colorWithLowerStage(b.channelDoc.Channel, b.record.plan.First)}
		b.record.State.Deployed = true // that colour may have the code of the replaced release
		b.record.setPlan(b.record.plan)
		b.record.watch.Baseline = b.previousRelease.watch.Baseline
		b.record.inheritCode(b.previousRelease, b.channelDoc.Channel)
	}
	return r.storeNewRelease(ctx, b)
}

// inheritCode takes over the code that a replaced release has left. The code on the second colour is
// the old code of this release. Whatever may differ from it is unknown.
func (r *Record) inheritCode(last *Record, ch *sdk.Channel) {
	kept := last.Code.Of(r.First().Other())
	for _, color := range sdk.Colors {
		was := last.machine.interruptDeployment(last.Code, last.State).Of(color)
		code := ColorCode{Runs: OldCode, Wants: OldCode, Unknown: was.Unknown, IsInterrupted: was.IsInterrupted}
		if color == r.First() {
			code.IsRejected = was.IsRejected
			if was.Runs != kept.Runs || was.Runs == UnknownCode {
				code.Runs, code.Unknown = UnknownCode, append(excludeStrings(last.deployedServices(ch), was.Unknown), was.Unknown...)
			}
		}
		r.Code = r.Code.With(color, code)
	}
}

// checkStopped returns an error if a release may still make progress. A controller comes back by itself.
func (r *Runner) checkStopped(ctx context.Context, rec *Record) error {
	if slices.Contains([]Status{Aborting, Aborted, Paused, Failed}, rec.State.Status) {
		return nil
	}
	gone, isGone := errors.AsType[*UnattendedError](r.checkHasRunner(ctx, rec, isHeartbeatRecent))
	if isGone && gone.Controller == "" && (!gone.Unknown || time.Since(rec.Since) > heartbeatTimeout) { // a new release has no heartbeat yet
		return nil
	}
	return fmt.Errorf("channel %s: %w: %s is %s; pause or abort it before you replace it", rec.Channel, ErrRuns, rec.Release(), rec.State.Status)
}

// checkReplacement returns an error if the last release cannot be replaced by the new one.
func checkReplacement(b pendingRelease) error {
	last, p := b.previousRelease, b.record.plan
	if p.Release == last.Release() {
		return fmt.Errorf("channel %s: %w: %s; give the new plan another name in the field release", p.Channel, ErrRuns, last.Release())
	}
	if p.IsConfigOnly() && !last.plan.IsConfigOnly() && last.State.Deployed {
		return fmt.Errorf("plan: release %s has deployed code, and a plan without deploy cannot take that back; add deploy, or roll the release back", last.Release())
	}
	for _, service := range last.addedOrRemovedServices() {
		isEverywhere := b.channelDoc.HasOn(service, sdk.Blue) && b.channelDoc.HasOn(service, sdk.Green)
		if b.channelDoc.IsActive() && !isEverywhere && !slices.Contains(b.record.addedOrRemovedServices(), service) {
			return fmt.Errorf("plan: release %s adds or removes service %s and has not ended; list %[2]s in add or in remove", last.Release(), service)
		}
	}
	return nil
}

// hasPassedVerification reports whether the release has passed its verification: the second colour is being
// replaced, or the release is being rolled back.
func (r *Record) hasPassedVerification() bool {
	phase := r.Step().Phase
	return r.State.Rollback || r.State.Back && r.State.ByRollback || phase == plan.Redeploying || phase == plan.Balancing
}

// colorWithLowerStage returns the colour with the lower stage, or otherwise the preferred one.
func colorWithLowerStage(ch *sdk.Channel, preferred sdk.Color) sdk.Color {
	if ch.Stage.Of(preferred.Other()) < ch.Stage.Of(preferred) {
		return preferred.Other()
	}
	return preferred
}
