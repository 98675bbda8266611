package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// CheckBeginning returns an error if the release of an idle channel must not begin. Otherwise it returns the facts
// that it has read, for [AwaitBeginning].
func CheckBeginning(ctx context.Context, op *operation) (stepFacts, error) {
	facts, err := ReadFactsForBeginning(ctx, op.Storage, op.Doc.Channel, op.Reports, op.Unreadable)
	if err != nil {
		return nil, err
	}
	op.Roster.WithLock(func(r *roster.Roster) { err = NewRefusal(op.Doc.Channel, op.Findings(r, preflight.Begin, facts)) })
	return facts, err
}

// AwaitBeginning waits until no finding blocks the first publish of a release, and then emits the warnings.
func AwaitBeginning(ctx context.Context, op *operation, facts stepFacts) error {
	return await(ctx, op, waitBothColors.New(), preflight.Begin, facts)
}

// AwaitDrain returns an error if a colour must not be drained, and otherwise waits until no finding blocks the drain.
func AwaitDrain(ctx context.Context, op *operation) error {
	releasedMixed := FindReleasedMixed(ctx, op.Storage, op.Doc.Channel, op.Reports)
	facts := func(_ *preflight.Snapshot, c *preflight.Channel) { c.ReleasedMixed = releasedMixed }
	if err := op.Check(ctx, preflight.Drain, facts); err != nil || op.Settings.ListInstances == nil {
		return err
	}
	return await(ctx, op, waitAllReports.New(), preflight.Drain, facts)
}

func await(ctx context.Context, op *operation, what message.Message, at preflight.Moment, facts stepFacts) error {
	var found preflight.Findings
	err := op.AwaitBeforePublish(ctx, what, func(r *roster.Roster) []fleet.Blocker {
		found = op.Findings(r, at, facts)
		return found.Blockers()
	})
	if err != nil {
		return err
	}
	return op.Enforce(found)
}
