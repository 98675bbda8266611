package release

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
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
			return op.Doc, op.AwaitConverged(ctx)
		}
		next, err := transition.SetColorToZero(op.Doc.Channel, sdk.Zero{Color: color, By: s.Settings.Author, At: time.Now().UTC().Truncate(time.Second), Why: why})
		if err == nil {
			err = precondition.RefuseIfColorIsDown(ctx, op, color.Other())
		}
		err = op.Publish(ctx, next, err, "zero "+color.String())
		switch {
		case err == nil:
			return op.Doc, op.AwaitConverged(ctx)
		case !errors.Is(err, sdk.ErrConflict) || i == documents.MaxAttempts-1: // another operation has published in between
			return op.Doc, err
		}
	}
	return model.Doc{}, nil // not reached
}

// ErrOperatorRequired means that only an operator who gives a reason may make this decision.
var ErrOperatorRequired = errors.New("this action needs an operator and a reason")

// LiftZero allows the colour at zero to have a share again, and waits until all processes follow.
// store.Store.Lift has the details.
func LiftZero(ctx context.Context, s *storage.Client, channel string) (model.Doc, error) {
	if s.Settings.Fence > 0 || s.Settings.Author == "" || strings.TrimSpace(s.Settings.Note) == "" {
		return model.Doc{}, fmt.Errorf("cannot lift the emergency stop of channel %s: %w", channel, ErrOperatorRequired)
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
