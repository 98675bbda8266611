package store

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Publish publishes the next document with the store's fence, if the rules allow it.
func (op *operation) Publish(ctx context.Context, next *sdk.Channel, stepErr error, note message.Message) error {
	if stepErr != nil {
		return stepErr
	}
	if err := op.setFence(next); err != nil {
		return err
	}
	if next = op.settings.withCourse(next); !next.IsActive() {
		next.Waived, next.Release.Back = nil, false
	}
	if !next.IsActive() || op.settings.AllowNeutral {
		next.Barred = nil
	}
	allowAnyVersion(next, func(string) bool { return op.settings.AllowMixedVersions })
	op.recordComparison(next)
	op.recordReporting(next)
	return op.publishKeepingFence(ctx, next, note)
}

// publishKeepingFence publishes a change that does not fence off the process that runs the release.
func (op *operation) publishKeepingFence(ctx context.Context, next *sdk.Channel, note message.Message) error {
	next.Drains = transition.RemainingDrains(op.doc.Channel, next)
	if c := next.Standby; c != sdk.Neutral && (next.StageOf(c) != sdk.Registered || !next.Drains.Of(c).Since.IsZero()) {
		next.Standby = sdk.Neutral
	}
	proof, err := op.collectProof(ctx, next)
	if err != nil {
		return err
	}
	if err := transition.Check(op.doc.Channel, next, proof); err != nil {
		return err
	}
	doc, err := op.store.publishChannel(ctx, next, op.doc.Text, note)
	if doc.Channel != nil {
		doc.Channel = op.settings.withCourse(doc.Channel)
		op.doc, op.documentCheckedAt = doc, time.Now()
	}
	return err
}

// setFence sets the fence of the next document. It returns an error if the current document has a
// higher fence than this runner.
func (op *operation) setFence(next *sdk.Channel) error {
	switch now := op.doc.Release.Fence; {
	case op.settings.Fence == 0 && now > 0:
		next.Release.Fence, next.Release.ByHand = now+1, true
	case now > op.settings.Fence:
		return textOlderToken.NewError(op.doc.Name, op.doc.Revision, op.doc.Publish.By, now, op.settings.Fence, ErrFenced)
	default:
		next.Release.Fence, next.Release.ByHand = op.settings.Fence, false
	}
	return nil
}

// requestNewReports makes every process send a new report, and waits for the reports.
func (op *operation) requestNewReports(ctx context.Context, note message.Message) error {
	next, err := transition.RequestReports(op.doc.Channel)
	if err := op.Publish(ctx, next, err, note); err != nil {
		return err
	}
	return op.awaitConverged(ctx)
}

// recordComparison writes into the next document what each colour lacks, so that no process waits for it, and
// which work follows the share.
func (op *operation) recordComparison(next *sdk.Channel) {
	var ramps func(kind, service, name string) bool
	if course := op.settings.Course; course != nil {
		if ramps = rampsIn(course, next); ramps == nil {
			next.WorkRamp = nil
		}
	}
	switch {
	case !next.IsActive():
		next.Lacks, next.WorkRamp = nil, nil
	case op.hasReports:
		c := op.compareColors(next)
		if next.Lacks = c.MissingParts(); ramps != nil {
			next.WorkRamp = c.WorkRamp(next.Release.Stable.Other(), ramps)
		}
	}
}
