package sequence

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/store/internal/drain"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/precondition"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/control/store/internal/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// SetColorToZero takes the share, consumer groups and jobs from a colour at once, without a wait before the
// publish. store.Store.Zero has the details.
func SetColorToZero(ctx context.Context, s *storage.Client, channel string, color sdk.Color, why string) (model.Doc, error) {
	for i := range documents.MaxAttempts {
		// All channels share the limited reads of the index, so the publish must not wait for one.
		op, err := operation.Load(ctx, s, channel)
		if err != nil {
			return model.Doc{}, err
		}
		if z := op.Doc.Zero; z != nil && z.Color == color {
			op.RecordRevision(ctx)
			return op.Doc, awaitZeroInForce(ctx, op, color)
		}
		next, err := transition.SetColorToZero(op.Doc.Channel, sdk.Zero{Color: color, By: s.Settings.Author, At: time.Now().UTC().Truncate(time.Second), Why: why})
		if err == nil {
			err = publishZero(ctx, op, next, color)
		}
		switch {
		case err == nil:
			return op.Doc, awaitZeroInForce(ctx, op, color)
		case !errors.Is(err, sdk.ErrConflict) || i == documents.MaxAttempts-1: // another operation has published in between
			return op.Doc, err
		}
	}
	return model.Doc{}, nil // not reached
}

// publishZero publishes an emergency stop, which withdraws the colour. It does not fence off a runner that
// is already taking the colour out.
func publishZero(ctx context.Context, op *operation.Operation, next *sdk.Channel, color sdk.Color) error {
	down, err := precondition.FindDownServices(ctx, op, color.Other())
	if err != nil {
		return err
	}
	isNeeded := func(b fleet.Blocker) bool { return !op.IsInterchangeable(b.Service) }
	if len(down) > 0 && len(down) < len(op.Doc.Services) && !slices.ContainsFunc(down, isNeeded) {
		op.Warn(textStillGetsCalls.New(message.Color(color), fleet.DescribeAll(down)))
	} else if err := precondition.RefuseDownServices(op, down); err != nil {
		return err
	}
	if op.Doc.IsWithdrawn(color) && op.Settings.Fence == 0 {
		return op.PublishKeepingFence(ctx, next, "zero "+color.String())
	}
	drain.SetDeadline(op, next, color)
	return op.Publish(ctx, next, nil, "zero "+color.String())
}

// awaitZeroInForce waits until the processes follow an emergency stop.
func awaitZeroInForce(ctx context.Context, op *operation.Operation, color sdk.Color) error {
	if !op.Doc.IsWithdrawn(color) { // an older command has published it
		return op.AwaitConverged(ctx)
	}
	return drain.New(op, color).AwaitWithdrawalInForce(ctx)
}

// ErrOperatorRequired means that only an operator who gives a reason may make this decision.
var ErrOperatorRequired = message.Declare("sequence.operator-required", "this action needs an operator and a reason").NewError()

// LiftZero allows the colour at zero to have a share again, and waits until all processes follow.
// store.Store.Lift has the details.
func LiftZero(ctx context.Context, s *storage.Client, channel string) (model.Doc, error) {
	if s.Settings.Fence > 0 || s.Settings.Author == "" || strings.TrimSpace(s.Settings.Note) == "" {
		return model.Doc{}, textCannotLift.NewError(channel, ErrOperatorRequired)
	}
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return model.Doc{}, err
	}
	next, err := transition.LiftZero(op.Doc.Channel)
	if err := op.Publish(ctx, next, err, "lift"); err != nil {
		return op.Doc, err
	}
	return op.Doc, op.AwaitConverged(ctx)
}
