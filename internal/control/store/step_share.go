package store

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Share sets the traffic weights of the colours for new requests. Before a colour gets its first
// share, Share waits until all processes have converged and the colour's consumers have joined their
// groups. After the publish it always waits until all processes have converged.
func (s *Store) Share(ctx context.Context, channel string, share sdk.PerColor[int]) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	for _, c := range sdk.Colors {
		if share.Of(c) > 0 {
			if err := refuseIfOtherOperatorDrains(ctx, op, c); err != nil {
				return op.doc, err
			}
		}
	}
	next, err := transition.SetShare(op.doc.Channel, share)
	if err != nil {
		return op.doc, err
	}
	if err := awaitNoFaults(ctx, op, share); err != nil {
		return op.doc, err
	}
	if err := checkDifferences(ctx, op, next); err != nil {
		return op.doc, err
	}
	if err := prepareFirstShare(ctx, op, next); err != nil {
		return op.doc, err
	}
	moveWorkInLoadTest(op, next)
	if err := op.Publish(ctx, next, nil, noteShare.New(share.Blue, share.Green)); err != nil {
		return op.doc, err
	}
	return op.doc, op.awaitConverged(ctx)
}

// Suspend takes the share, the consumer groups and the jobs from a colour in one publish, and waits for no process. Unlike
// [Store.Zero], it sets no deadline, so all work that has begun ends by itself.
func (s *Store) Suspend(ctx context.Context, channel string, color sdk.Color) error {
	op, err := loadOperation(ctx, s, channel)
	if err != nil {
		return err
	}
	next, err := transition.Suspend(op.doc.Channel, color)
	return op.Publish(ctx, next, err, noteSuspend.New(message.Color(color)))
}

// moveWorkInLoadTest sets the stage of the colour that a load test relieves. Without a share, the colour leaves its base
// groups, workers and jobs, as it will in the drain. It stays at stage consuming, so that its caches remain fresh and
// one publish gives it everything back.
func moveWorkInLoadTest(op *operation, next *sdk.Channel) {
	stable := next.Release.Stable
	if c := op.settings.Course; c == nil || !c.TestsLoad || stable == sdk.Neutral || next.Stage.Of(stable) != sdk.Full {
		return
	}
	hasWork := func(r sdk.Report) bool {
		return slices.Contains(r.Caps, sdk.KindMQ) || slices.Contains(r.Caps, sdk.KindJob)
	}
	switch color := stable.Other(); {
	case next.Share.Of(color) > 0:
		next.Stage = next.Stage.With(color, sdk.Full)
	case slices.ContainsFunc(reportsOfColor(op, color), hasWork):
		next.Stage = next.Stage.With(color, min(next.Stage.Of(color), sdk.Consuming))
	}
}

// Promote makes a colour full, so that it also runs the base consumer groups and jobs. It waits
// until all processes have converged.
func (s *Store) Promote(ctx context.Context, channel string, color sdk.Color) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	if err := refuseIfOtherOperatorDrains(ctx, op, color); err != nil {
		return op.doc, err
	}
	if !op.doc.IsActive() || op.doc.Stage.Of(color) != sdk.Full {
		next, err := transition.Promote(op.doc.Channel, color)
		if err == nil {
			err = awaitNoFaults(ctx, op, exclusiveShare(color))
		}
		if err := op.Publish(ctx, next, err, notePromote.New(message.Color(color))); err != nil {
			return op.doc, err
		}
	}
	return op.doc, op.awaitConverged(ctx)
}

// exclusiveShare returns the split in which a colour gets all requests.
func exclusiveShare(color sdk.Color) sdk.PerColor[int] { return sdk.PerColor[int]{}.With(color, 1) }

// prepareFirstShare prepares the publish of next, if a colour gets its first share with it. It waits
// until all processes have converged. Then the colour's consumers take over their groups, in a
// publish of its own: otherwise the other colour would handle the first messages of its requests.
// It raises the revision of next accordingly.
func prepareFirstShare(ctx context.Context, op *operation, next *sdk.Channel) error {
	for _, c := range sdk.Colors {
		if op.doc.Share.Of(c) > 0 || next.Share.Of(c) == 0 {
			continue
		}
		if op.settings.protectsUsers() && op.doc.Stage.Of(c) > sdk.Registered { // it has had a share, so callers know it
			continue
		}
		if err := op.awaitConverged(ctx); err != nil {
			return err
		}
		if op.doc.Stage.Of(c) != sdk.Registered || !hasConsumers(op, c) {
			continue
		}
		consuming := transition.NextRevision(op.doc.Channel)
		consuming.Stage = consuming.Stage.With(c, sdk.Consuming)
		if err := op.Publish(ctx, consuming, nil, noteConsumers.New(message.Color(c))); err != nil {
			return err
		}
		if err := op.awaitConverged(ctx); err != nil {
			return err
		}
		next.Revision = op.doc.Revision + 1
	}
	return nil
}

// reportsOfColor returns the last reports of the colour's processes.
func reportsOfColor(op *operation, color sdk.Color) (reports []sdk.Report) {
	isOwn := fleet.MatchColor(op.doc.Channel, color)
	op.roster.WithLock(func(r *roster.Roster) {
		present, _ := r.PresentAndMissing()
		for _, m := range present {
			if isOwn(m.Report.Identity) {
				reports = append(reports, m.Report)
			}
		}
	})
	return reports
}

func hasConsumers(op *operation, color sdk.Color) bool {
	return slices.ContainsFunc(reportsOfColor(op, color), func(rep sdk.Report) bool { return slices.Contains(rep.Caps, sdk.KindMQ) })
}
