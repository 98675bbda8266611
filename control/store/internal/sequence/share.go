package sequence

import (
	"context"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/precondition"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/control/store/internal/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// SetShare sets the traffic weights of the colours for new requests. store.Store.Share has the
// details.
func SetShare(ctx context.Context, s *storage.Client, channel string, share sdk.PerColor[int]) (model.Doc, error) {
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return model.Doc{}, err
	}
	for _, c := range sdk.Colors {
		if share.Of(c) > 0 {
			if err := precondition.RefuseIfOtherOperatorDrains(ctx, op, c); err != nil {
				return op.Doc, err
			}
		}
	}
	next, err := transition.SetShare(op.Doc.Channel, share)
	if err != nil {
		return op.Doc, err
	}
	if err := precondition.AwaitNoFaults(ctx, op, share); err != nil {
		return op.Doc, err
	}
	if err := precondition.CheckDifferences(ctx, op, next); err != nil {
		return op.Doc, err
	}
	if err := prepareFirstShare(ctx, op, next); err != nil {
		return op.Doc, err
	}
	moveWorkInLoadTest(op, next)
	if err := op.Publish(ctx, next, nil, fmt.Sprintf("share %d:%d", share.Blue, share.Green)); err != nil {
		return op.Doc, err
	}
	return op.Doc, op.AwaitConverged(ctx)
}

// moveWorkInLoadTest sets the stage of the colour that a load test relieves. Without a share, the colour leaves its base
// groups, workers and jobs, as it will in the drain. It stays at stage consuming, so that its caches remain fresh and
// one publish gives it everything back.
func moveWorkInLoadTest(op *operation.Operation, next *sdk.Channel) {
	stable := next.Release.Stable
	if c := op.Settings.Course; c == nil || !c.TestsLoad || stable == sdk.Neutral || next.Stage.Of(stable) != sdk.Full {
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

// Promote makes a colour full, so that it also runs the base consumer groups and jobs.
// store.Store.Promote has the details.
func Promote(ctx context.Context, s *storage.Client, channel string, color sdk.Color) (model.Doc, error) {
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return model.Doc{}, err
	}
	if err := precondition.RefuseIfOtherOperatorDrains(ctx, op, color); err != nil {
		return op.Doc, err
	}
	if !op.Doc.IsActive() || op.Doc.Stage.Of(color) != sdk.Full {
		next, err := transition.Promote(op.Doc.Channel, color)
		if err == nil {
			err = precondition.AwaitNoFaults(ctx, op, exclusiveShare(color))
		}
		if err := op.Publish(ctx, next, err, "promote "+color.String()); err != nil {
			return op.Doc, err
		}
	}
	return op.Doc, op.AwaitConverged(ctx)
}

// exclusiveShare returns the split in which a colour gets all requests.
func exclusiveShare(color sdk.Color) sdk.PerColor[int] { return sdk.PerColor[int]{}.With(color, 1) }

// prepareFirstShare prepares the publish of next, if a colour gets its first share with it. It waits
// until all processes have converged. Then the colour's consumers take over their groups, in a
// publish of its own: otherwise the other colour would handle the first messages of its requests.
// It raises the revision of next accordingly.
func prepareFirstShare(ctx context.Context, op *operation.Operation, next *sdk.Channel) error {
	for _, c := range sdk.Colors {
		if op.Doc.Share.Of(c) > 0 || next.Share.Of(c) == 0 {
			continue
		}
		if op.Settings.ProtectsUsers() && op.Doc.Stage.Of(c) > sdk.Registered { // it has had a share, so callers know it
			continue
		}
		if err := op.AwaitConverged(ctx); err != nil {
			return err
		}
		if op.Doc.Stage.Of(c) != sdk.Registered || !hasConsumers(op, c) {
			continue
		}
		consuming := transition.NextRevision(op.Doc.Channel)
		consuming.Stage = consuming.Stage.With(c, sdk.Consuming)
		if err := op.Publish(ctx, consuming, nil, "consumers of "+c.String()+" join"); err != nil {
			return err
		}
		if err := op.AwaitConverged(ctx); err != nil {
			return err
		}
		next.Revision = op.Doc.Revision + 1
	}
	return nil
}

// reportsOfColor returns the last reports of the colour's processes.
func reportsOfColor(op *operation.Operation, color sdk.Color) (reports []sdk.Report) {
	isOwn := fleet.MatchColor(op.Doc.Channel, color)
	op.Roster.WithLock(func(r *roster.Roster) {
		present, _ := r.PresentAndMissing()
		for _, m := range present {
			if isOwn(m.Report.Identity) {
				reports = append(reports, m.Report)
			}
		}
	})
	return reports
}

func hasConsumers(op *operation.Operation, color sdk.Color) bool {
	return slices.ContainsFunc(reportsOfColor(op, color), func(rep sdk.Report) bool { return slices.Contains(rep.Caps, sdk.KindMQ) })
}
