package release

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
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
	b, err := r.readPendingRelease(ctx, text, stage)
	if err == nil {
		err = r.checkNotRollingBack(ctx, b.previousRelease)
	}
	if err == nil {
		err = r.prepareOrRefuse(ctx, &b)
	}
	if err != nil {
		return nil, err
	}
	return r.storeNewRelease(ctx, &b)
}

func checkNoOtherRelease(b *pendingRelease) error {
	switch {
	case b.hasUnfinishedRelease():
		return textOtherRelease.NewError(b.channelDoc.Name, record.ErrRuns, b.previousRelease.Release())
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
	// isReplacement means that the release takes the place of previousRelease, which is not over.
	isReplacement bool
	changedConfig []ConfigPreview
	// skipsOutages is for a preview that must not wait for the processes of a service that is down.
	skipsOutages bool
}

// hasUnfinishedRelease reports whether the last release of the channel is not over.
func (b *pendingRelease) hasUnfinishedRelease() bool {
	return b.previousRelease != nil && !b.previousRelease.State.Over()
}

// needsAbort reports whether the replaced release must be aborted before this one is stored.
func (b *pendingRelease) needsAbort() bool {
	return b.isReplacement && b.previousRelease.State.Status != record.Aborted && !b.previousRelease.HasPassedVerification()
}

// inheritsConfig reports whether the release continues from one that has changed documents.
func (b *pendingRelease) inheritsConfig() bool {
	return b.record.Replaces != nil && b.previousRelease.HasConfig()
}

// takeOver lets a replacement continue in an active channel. It returns the rules with which the release begins. If it
// needs an abort, these are the rules after that abort.
func (b *pendingRelease) takeOver() *sdk.Channel {
	ch := b.channelDoc.Channel
	if !b.isReplacement || !ch.IsActive() {
		return ch
	}
	if b.needsAbort() {
		ch = ch.Clone()
		ch.Stage = sdk.Both(sdk.Full).With(b.previousRelease.First(), sdk.Out)
	}
	b.record.TakeOver(b.previousRelease, ch)
	return ch
}

// readPendingRelease reads the plan, its channel and the last release.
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

// prepareOrRefuse is [Runner.prepareRelease] with the checks of the set-up that refuse a beginning.
func (r *Runner) prepareOrRefuse(ctx context.Context, b *pendingRelease) error {
	if err := checkServices(b.record.ParsedPlan(), b.channelDoc.Channel); err != nil {
		return err
	}
	if err := r.prepareRelease(ctx, b); err != nil { // a plan that changes nothing needs no set-up
		return err
	}
	return r.refuseFaultySetup(ctx, b.record, b.channelDoc.Channel)
}

// prepareRelease completes the record of a new release. It returns the first reason against the release, apart from the
// findings of package preflight. It writes nothing, so a preview and the real beginning both call it.
func (r *Runner) prepareRelease(ctx context.Context, b *pendingRelease) error {
	if err := r.checkMayBegin(ctx, b); err != nil {
		return err
	}
	rec, last, ch, now := b.record, b.previousRelease, b.takeOver(), clock.Now()
	rec.Revision = ch.Release.Fence + 1
	rec.Base = ch.Revision
	rec.Began = now
	rec.Since = now
	if last != nil {
		rec.Revision = max(rec.Revision, last.Revision+1)
		rec.SetStoredText(last.StoredText())
	}
	earlier, err := r.readPast(ctx, rec.Channel)
	if err != nil {
		return err
	}
	warning := earlier.warnOfOlderPlan(rec.ParsedPlan())
	if last != nil {
		warning = message.Join(warning, last.LeftOutBy(rec.ParsedPlan()))
	}
	rec.Facts.Warning = warning.String()
	rec.InheritDeploymentTime(last)
	rec.Log = []record.Change{{Revision: rec.Revision, At: now, By: r.author, Input: record.Begin, Why: message.Text(rec.Note()), Step: rec.Step().String(), Event: record.StepEvent(rec.Step()), Status: rec.State.Status}}
	if !b.needsAbort() && !b.skipsOutages { // the wait for missing processes must not delay an abort
		if err := r.reader().RecordDownServices(ctx, rec, last, ch); err != nil {
			return err
		}
	}
	if err := r.reader().RecordVersions(ctx, rec, last, ch); err != nil {
		return err
	}
	rec.Facts.IsRevert = r.beginsRevert || rec.Reverts(last, ch) || earlier.reverts(rec.ParsedPlan().Deploy.Versions)
	if err := r.refuseCredentials(rec, ch.Services); err != nil {
		return err
	}
	if err := cmp.Or(r.refuseOlderJob(earlier, rec), r.refuseRejectedVersions(ctx, earlier, rec)); err != nil {
		return err
	}
	rec.Approve(ch, r.approvedServices)
	if err := r.prepareConfig(ctx, b); err != nil {
		return err
	}
	if len(b.changedConfig) == 0 && !b.needsAbort() { // also a plan that changes nothing ends the release that it replaces
		if err := checkChangesCode(rec); err != nil {
			return err
		}
	}
	return rec.CheckSize()
}

// checkMayBegin returns an error if the name of the release is used, if this runner must not execute it, or if another
// release is in its way.
func (r *Runner) checkMayBegin(ctx context.Context, b *pendingRelease) error {
	last := b.previousRelease
	if last != nil && last.Release() == b.record.Release() && last.State.Status == record.Completed && !r.BeginsAgain(ctx, last) {
		return textNameTaken.NewError(last.Channel, last.Release(), last.State.Status.Message())
	}
	if err := r.checkMayExecute(b.record); err != nil {
		return err
	}
	if !b.isReplacement {
		return checkNoOtherRelease(b)
	}
	if err := r.checkMayReplace(ctx, last, b.record.ParsedPlan()); err != nil {
		return err
	}
	return checkReplacement(b)
}

// storeNewRelease has all writes of a beginning. It stores the record last.
func (r *Runner) storeNewRelease(ctx context.Context, b *pendingRelease) (*record.Record, error) {
	rec := b.record
	r.reader().RecordPath(ctx, rec, b.previousRelease, b.channelDoc.Channel)
	if err := r.storeConfig(ctx, b); err != nil {
		return nil, err
	}
	if b.previousRelease != nil {
		if err := r.archiveRelease(ctx, b.previousRelease, rec); err != nil {
			return nil, err
		}
	}
	if !b.channelDoc.IsActive() && rec.MayBegin(rec.Began) { // a release that waits for its window does not block other channels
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
// the SDK then causes a warning, not a refusal. The other methods recognize only a revert of the last release of each service.
func (r *Runner) Revert(ctx context.Context, text, stage string) (*record.Record, error) {
	reverting := *r
	reverting.beginsRevert = true
	return reverting.Replace(ctx, text, stage)
}

// Replace is like [Runner.BeginStage], but also replaces a release that is aborted, paused, has failed or
// has no runner. If the new code of that release has traffic and has not been accepted, Replace aborts it
// first. The new release continues with the colour that is drained. A plan with the name of the unfinished release and
// other deploy.versions also replaces it while it runs. [WithJob] narrows all this.
func (r *Runner) Replace(ctx context.Context, text, stage string) (*record.Record, error) {
	b, err := r.readPendingRelease(ctx, text, stage)
	if err == nil {
		err = r.checkNotRollingBack(ctx, b.previousRelease)
	}
	if err != nil {
		return nil, err
	}
	if hasWaited, err := r.watchOldHeartbeat(ctx, &b); err != nil {
		return nil, err
	} else if hasWaited {
		if b, err = r.readPendingRelease(ctx, text, stage); err != nil {
			return nil, err
		}
	}
	if b.isReplacement = b.hasUnfinishedRelease(); b.isReplacement {
		r = r.asUrgent() // also if the abort ends the last release
	}
	if !b.needsAbort() {
		if err := r.prepareOrRefuse(ctx, &b); err != nil {
			return nil, err
		}
		rec, err := r.storeNewRelease(ctx, &b)
		return rec, r.explainConflict(ctx, b.record.Channel, err)
	}
	if err := r.withoutLog().prepareOrRefuse(ctx, &b); err != nil { // before anything is aborted
		return nil, err
	}
	if err := r.AbortFor(ctx, b.previousRelease, b.record.Release()); err != nil {
		return nil, err
	}
	return r.Replace(ctx, text, stage)
}

// AbortFor aborts a release that is in the way of the named one. It does nothing if the release has changed meanwhile.
func (r *Runner) AbortFor(ctx context.Context, last *record.Record, next string) error {
	if last.IsEndingUnchanged() { // an earlier abort was interrupted
		_, err := r.finishAbort(ctx, last)
		return err
	}
	aborting := *r // another job may have been faster, and its release must not be aborted
	aborting.expectedRevision = cmp.Or(r.expectedRevision, last.Revision)
	now, err := aborting.Abort(ctx, last.Channel, "replaced by release "+next)
	_, isMoved := errors.AsType[*MovedError](err)
	hasMovedOn := now != nil && now.Revision != last.Revision // for example, its runner has ended the abort
	if hasMovedOn && (errors.Is(err, record.ErrIllegal) || isMoved && r.expectedRevision == 0) {
		return nil
	}
	return err
}

// withoutLog returns a runner that prepares a release without its warnings, for a release that it does not store.
func (r *Runner) withoutLog() *Runner {
	quiet := *r
	quiet.log = slog.New(slog.DiscardHandler)
	return &quiet
}

func isStopped(rec *record.Record) bool {
	return slices.Contains([]record.Status{record.Aborting, record.Aborted, record.Paused, record.Failed}, rec.State.Status)
}

// mayHaveRunner reports whether a release is not known to have lost its runner. A controller comes back by itself.
func (r *Runner) mayHaveRunner(ctx context.Context, rec *record.Record) bool {
	gone, isGone := errors.AsType[*UnattendedError](r.Attended(ctx, rec))
	return !isGone || gone.Controller != ""
}

// checkReplacement returns an error if the last release cannot be replaced by the new one.
func checkReplacement(b *pendingRelease) error {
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
