package store

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Zero takes the share, consumer groups and jobs from a colour at once, without a wait before the
// publish. Its work gets a deadline, as in [Store.Abort].
// The share stays 0 until an operator calls [Store.Lift]. A program that detects a fault
// may also call Zero. Repeated calls are safe. Unless forced, Zero refuses if the other colour is
// [Down].
//
// An error after the publish lists the processes that do not follow. The returned document then
// has the colour at zero.
func (s *Store) Zero(ctx context.Context, channel string, color sdk.Color, why string) (Doc, error) {
	for i := range documents.MaxAttempts {
		// All channels share the limited reads of the index, so the publish must not wait for one.
		op, err := loadOperation(ctx, s, channel)
		if err != nil {
			return Doc{}, err
		}
		if z := op.doc.Zero; z != nil && z.Color == color {
			op.recordRevision(ctx)
			return op.doc, awaitZeroInForce(ctx, op, color)
		}
		next, err := transition.SetColorToZero(op.doc.Channel, sdk.Zero{Color: color, By: s.settings.Author, At: time.Now().UTC().Truncate(time.Second), Why: why})
		if err == nil {
			err = publishZero(ctx, op, next, color)
		}
		switch {
		case err == nil:
			return op.doc, awaitZeroInForce(ctx, op, color)
		case !errors.Is(err, sdk.ErrConflict) || i == documents.MaxAttempts-1: // another operation has published in between
			return op.doc, err
		}
	}
	return Doc{}, nil // not reached
}

// publishZero publishes an emergency stop, which withdraws the colour. It does not fence off a runner that
// is already taking the colour out.
func publishZero(ctx context.Context, op *operation, next *sdk.Channel, color sdk.Color) error {
	down, err := findDownServices(ctx, op, color.Other())
	if err != nil {
		return err
	}
	isNeeded := func(b fleet.Blocker) bool { return !op.isInterchangeable(b.Service) }
	if len(down) > 0 && len(down) < len(op.doc.Services) && !slices.ContainsFunc(down, isNeeded) {
		op.Warn(textStillGetsCalls.New(message.Color(color), fleet.DescribeAll(down)))
	} else if err := refuseDownServices(op, down); err != nil {
		return err
	}
	if op.doc.IsWithdrawn(color) && op.settings.Fence == 0 {
		return op.publishKeepingFence(ctx, next, noteZero.New(message.Color(color)))
	}
	setDeadline(op, next, color)
	return op.Publish(ctx, next, nil, noteZero.New(message.Color(color)))
}

// awaitZeroInForce waits until the processes follow an emergency stop.
func awaitZeroInForce(ctx context.Context, op *operation, color sdk.Color) error {
	if !op.doc.IsWithdrawn(color) { // a stored zero of an earlier version has no deadline
		return op.awaitConverged(ctx)
	}
	return newDrain(op, color).awaitWithdrawalInForce(ctx)
}

// ErrOperatorRequired means that only an operator who gives a reason may make this decision.
var ErrOperatorRequired = message.Declare("sequence.operator-required", "this action needs an operator and a reason").NewError()

// Lift allows the colour at zero to have a share again, and waits until all processes follow. It
// needs an author and a note (see [WithNote]), and fails for the store of a release runner.
func (s *Store) Lift(ctx context.Context, channel string) (Doc, error) {
	if s.settings.Fence > 0 || s.settings.Author == "" || strings.TrimSpace(s.settings.Note) == "" {
		return Doc{}, textCannotLift.NewError(channel, ErrOperatorRequired)
	}
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	next, err := transition.LiftZero(op.doc.Channel)
	if err := op.Publish(ctx, next, err, noteLift.New()); err != nil {
		return op.doc, err
	}
	return op.doc, op.awaitConverged(ctx)
}
