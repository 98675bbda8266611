package release

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message/phrase"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Begin stores a new release at its first step. The text is the content of a plan file. The error
// wraps [record.ErrRuns] if the channel's last release is not over, and a [transition.RuleError] if another
// channel has one of the services. It wraps [record.ErrIllegal] if the plan contains a credential. After an error, no
// release is stored. A plan whose release was rolled back or given up may begin again.
func (r *Runner) Begin(ctx context.Context, text string) (*record.Record, error) {
	return r.BeginStage(ctx, text, "")
}

// BeginStage is like [Runner.Begin], for one stage of a plan. It does not check the previous stage,
// which is in another store: see [record.Record.Passed].
func (r *Runner) BeginStage(ctx context.Context, text, stage string) (*record.Record, error) {
	b, err := r.prepareRelease(ctx, text, stage)
	if err == nil {
		err = checkNoOtherRelease(b)
	}
	if err != nil {
		return nil, err
	}
	return r.storeNewRelease(ctx, b)
}

func checkNoOtherRelease(b pendingRelease) error {
	switch {
	case b.previousRelease != nil && !b.previousRelease.State.Over():
		return fmt.Errorf("channel %s: %w: %s", b.channelDoc.Name, record.ErrRuns, b.previousRelease.Release())
	case b.channelDoc.IsActive():
		return textFinishManualRelease.NewError(b.channelDoc.Name, record.ErrRuns)
	}
	return nil
}

// pendingRelease is a release that is not stored yet.
type pendingRelease struct {
	record          *record.Record
	channelDoc      store.Doc
	previousRelease *record.Record // nil: the channel has had no release
}

// prepareRelease reads the plan, its channel and the last release, and checks that they fit together.
func (r *Runner) prepareRelease(ctx context.Context, text, stage string) (pendingRelease, error) {
	b, err := r.readPendingRelease(ctx, text, stage)
	if err != nil {
		return b, err
	}
	return b, cmp.Or(checkServices(b.record.ParsedPlan(), b.channelDoc.Channel), r.checkNameAndRunner(b))
}

func (r *Runner) readPendingRelease(ctx context.Context, text, stage string) (b pendingRelease, err error) {
	p, err := plan.ParseStage(text, stage)
	if err != nil {
		return b, err
	}
	if b.channelDoc, err = r.store.Document(ctx, p.Channel); err != nil {
		return b, err
	}
	b.previousRelease, err = r.client().Load(ctx, p.Channel, nil)
	if err != nil && !errors.Is(err, record.ErrNoRelease) {
		return b, err
	}
	b.record = record.Begun(p, text, stage)
	return b, nil
}

// checkNameAndRunner returns an error if the name of the release is used, or if this runner must not execute it.
func (r *Runner) checkNameAndRunner(b pendingRelease) error {
	if last := b.previousRelease; last != nil && last.Release() == b.record.Release() && last.State.Status == record.Completed {
		return textNameTaken.NewError(last.Channel, last.Release(), phrase.Status(string(last.State.Status)))
	}
	return r.checkMayExecute(b.record)
}

// recordFacts adds the services that are down, the old versions, and the services that join the channel to a new release.
func (r *Runner) recordFacts(ctx context.Context, b pendingRelease) error {
	if err := r.reader().RecordDownServices(ctx, b.record, b.previousRelease, b.channelDoc.Channel); err != nil {
		return err
	}
	if err := r.reader().RecordVersions(ctx, b.record, b.previousRelease, b.channelDoc.Channel); err != nil {
		return err
	}
	b.record.Facts.IsRevert = r.beginsRevert || b.record.Reverts(b.previousRelease, b.channelDoc.Channel)
	return nil
}

// storeNewRelease writes the record of a new release, after it has archived the last one.
func (r *Runner) storeNewRelease(ctx context.Context, b pendingRelease) (*record.Record, error) {
	rec := b.record
	now := clock.Now()
	rec.Revision = b.channelDoc.Release.Fence + 1
	rec.Base = b.channelDoc.Revision
	rec.Began = now
	rec.Since = now
	if b.previousRelease != nil {
		rec.Revision = max(rec.Revision, b.previousRelease.Revision+1)
		rec.SetStoredText(b.previousRelease.StoredText())
	}
	warning, err := r.OlderPlanWarning(ctx, rec.ParsedPlan())
	if err != nil {
		return nil, err
	}
	rec.Facts.Warning = warning
	rec.InheritDeploymentTime(b.previousRelease)
	rec.Log = []record.Change{{Revision: rec.Revision, At: now, By: r.author, Input: record.Begin, Why: rec.Note(), Step: rec.Step().String(), Event: record.StepEvent(rec.Step()), Status: rec.State.Status}}
	if err := r.recordFacts(ctx, b); err != nil {
		return nil, err
	}
	if err := r.refuseCredentials(rec); err != nil {
		return nil, err
	}
	rec.Approve(b.channelDoc.Channel, r.approvedServices)
	if err := r.storeConfig(ctx, b); err != nil {
		return nil, err
	}
	if err := r.refuseFaultySetup(ctx, rec, b.channelDoc.Channel); err != nil { // a plan that changes nothing needs no set-up
		return nil, err
	}
	if err := rec.CheckSize(); err != nil {
		return nil, err
	}
	if b.previousRelease != nil {
		if err := r.archiveRelease(ctx, b.previousRelease, rec); err != nil {
			return nil, err
		}
	}
	if !b.channelDoc.IsActive() && rec.MayBegin(now) { // a release that waits for its window does not block other channels
		if err := r.client().Fenced(rec).Reserve(ctx, rec.Channel); err != nil {
			return nil, err
		}
	}
	if r.addsOwnPlans {
		_ = r.commands.Add(given.Of(rec.ParsedPlan())...) // a set in memory cannot fail
	}
	return rec, r.client().Save(ctx, rec)
}

// Revert is like [Runner.Replace], for a plan that only returns services to their previous versions. A consumer without
// the SDK then causes a warning, not a refusal. The other methods recognize only a revert of the last release.
func (r *Runner) Revert(ctx context.Context, text, stage string) (*record.Record, error) {
	reverting := *r
	reverting.beginsRevert = true
	return reverting.Replace(ctx, text, stage)
}

// Replace is like [Runner.BeginStage], but also replaces a release that is aborted, paused, has failed or
// has no runner. If the new code of that release has traffic and has not been accepted, Replace aborts it
// first. The new release continues with the colour that is drained. A plan with the name of the unfinished release and
// other deploy.versions also replaces it while it runs.
func (r *Runner) Replace(ctx context.Context, text, stage string) (*record.Record, error) {
	b, err := r.prepareRelease(ctx, text, stage)
	if err != nil {
		return nil, err
	}
	if b.previousRelease == nil || b.previousRelease.State.Over() {
		return r.BeginStage(ctx, text, stage)
	}
	r = r.asUrgent() // also if the abort ends the last release
	isAmendment := b.previousRelease.IsAmendedBy(b.record.ParsedPlan())
	if err := r.checkStopped(ctx, b.previousRelease); err != nil && !isAmendment {
		return nil, err
	}
	if err := checkReplacement(b); err != nil {
		return nil, err
	}
	preview, err := r.previewRecord(ctx, text, stage) // before anything is aborted
	if err != nil {
		return nil, err
	}
	if _, err := r.prepareConfig(ctx, preview); err != nil {
		return nil, err
	}
	if err := r.refuseFaultySetup(ctx, preview, b.channelDoc.Channel); err != nil {
		return nil, err
	}
	if b.previousRelease.State.Status != record.Aborted && !b.previousRelease.HasPassedVerification() {
		now, err := r.Abort(ctx, b.record.Channel, "replaced by release "+b.record.Release())
		hasMovedOn := now != nil && now.Revision != b.previousRelease.Revision // for example, its runner has ended the abort
		isOutdated := hasMovedOn && errors.Is(err, record.ErrIllegal)
		if err != nil && !isOutdated {
			return nil, err
		}
		return r.Replace(ctx, text, stage)
	}
	if b.channelDoc.IsActive() {
		b.record.TakeOver(b.previousRelease, b.channelDoc.Channel)
	}
	return r.storeNewRelease(ctx, b)
}

// checkStopped returns an error if a release may still make progress. A controller comes back by itself.
func (r *Runner) checkStopped(ctx context.Context, rec *record.Record) error {
	if slices.Contains([]record.Status{record.Aborting, record.Aborted, record.Paused, record.Failed}, rec.State.Status) {
		return nil
	}
	gone, isGone := errors.AsType[*UnattendedError](r.Attended(ctx, rec))
	if isGone && gone.Controller == "" {
		return nil
	}
	return textStopBeforeReplace.NewError(rec.Channel, record.ErrRuns, rec.Release(), phrase.Status(string(rec.State.Status)))
}

// checkReplacement returns an error if the last release cannot be replaced by the new one.
func checkReplacement(b pendingRelease) error {
	last := b.previousRelease
	p := b.record.ParsedPlan()
	if p.Release == last.Release() && !last.IsAmendedBy(p) {
		return textRenamePlan.NewError(p.Channel, record.ErrRuns, last.Release())
	}
	if p.IsConfigOnly() && !last.ParsedPlan().IsConfigOnly() && last.State.Deployed {
		return textNeedsDeploy.NewError(last.Release())
	}
	for _, service := range last.AddedOrRemovedServices() {
		isEverywhere := b.channelDoc.HasOn(service, sdk.Blue) && b.channelDoc.HasOn(service, sdk.Green)
		if c := last.ChangeOf(service); !c.IsNew && !c.IsRemoved && b.record.ListsVersions() { // it has only joined the channel
			continue
		}
		if b.channelDoc.IsActive() && !isEverywhere && !slices.Contains(b.record.AddedOrRemovedServices(), service) {
			return textListChangingService.NewError(last.Release(), service, service)
		}
	}
	return nil
}
