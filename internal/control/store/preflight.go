package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// checkBeginning returns an error if the release of an idle channel must not begin. Otherwise it returns the facts
// that it has read, for [awaitBeginning].
func checkBeginning(ctx context.Context, op *operation) (stepFacts, error) {
	facts, err := readFactsForBeginning(ctx, op.store, op.doc.Channel, op.reports, op.unreadable)
	if err != nil {
		return nil, err
	}
	op.roster.WithLock(func(r *roster.Roster) { err = newRefusal(op.doc.Channel, op.Findings(r, preflight.Begin, facts)) })
	return facts, err
}

// awaitBeginning waits until no finding blocks the first publish of a release, and then emits the warnings.
func awaitBeginning(ctx context.Context, op *operation, facts stepFacts) error {
	return await(ctx, op, waitBothColors.New(), preflight.Begin, facts)
}

// awaitDrain returns an error if a colour must not be drained, and otherwise waits until no finding blocks the drain.
func awaitDrain(ctx context.Context, op *operation) error {
	releasedMixed := findReleasedMixed(ctx, op.store, op.doc.Channel, op.reports)
	facts := func(_ *preflight.Snapshot, c *preflight.Channel) { c.ReleasedMixed = releasedMixed }
	if err := op.Check(ctx, preflight.Drain, facts); err != nil || op.settings.ListInstances == nil {
		return err
	}
	return await(ctx, op, waitAllReports.New(), preflight.Drain, facts)
}

func await(ctx context.Context, op *operation, what message.Message, at preflight.Moment, facts stepFacts) error {
	var found preflight.Findings
	err := op.awaitBeforePublish(ctx, what, func(r *roster.Roster) []fleet.Blocker {
		found = op.Findings(r, at, facts)
		return found.Blockers()
	})
	if err != nil {
		return err
	}
	return op.enforce(found)
}
