package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Admit lets a guest use a colour with signed passes, see the function [Admit], and waits until
// all processes follow. The colour must be registered. If it has no share, Admit first waits
// until all processes have converged.
func (s *Store) Admit(ctx context.Context, channel string, g sdk.Guest, key string, messages bool) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	g.By = s.settings.Author
	next, err := transition.AdmitGuest(op.doc.Channel, g, key, messages, time.Now())
	if err != nil {
		return op.doc, err
	}
	if op.doc.Share.Of(g.Color) == 0 {
		if err := awaitReadyForGuests(ctx, op, g.Color); err != nil {
			return op.doc, err
		}
		next.Revision, next.Standby = op.doc.Revision+1, op.doc.Standby
	}
	if err := op.publishKeepingFence(ctx, next, notePass.New(g.Name)); err != nil {
		return op.doc, err
	}
	return op.doc, op.awaitConverged(ctx)
}

// awaitReadyForGuests waits until all processes have converged, and the colour has caught up on its broadcasts. After
// an emergency stop, the colour must first return to standby.
func awaitReadyForGuests(ctx context.Context, op *operation, color sdk.Color) error {
	err := op.awaitConverged(ctx)
	if err != nil || op.doc.StageOf(color) != sdk.Registered || op.doc.Standby == color || !op.compareColors(op.doc.Channel).UsesStandby(color) {
		return err
	}
	next := transition.NextRevision(op.doc.Channel)
	next.Standby, next.Drains = color, next.Drains.With(color, sdk.Drain{})
	if err := op.publishKeepingFence(ctx, next, noteBroadcasts.New(message.Color(color))); err != nil {
		return err
	}
	return op.awaitConverged(ctx)
}

// Dismiss ends all passes of a guest, and waits until all processes follow.
func (s *Store) Dismiss(ctx context.Context, channel, name string) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	is := func(g sdk.Guest) bool { return g.Name == name }
	if op.doc.Passes == nil || !slices.ContainsFunc(op.doc.Passes.Guests, is) {
		return op.doc, transition.NewRuleError(transition.RuleStepOrder, op.doc.Channel, textNoPass.NewError(name))
	}
	next, err := transition.ValidateDocument(transition.RemoveGuests(op.doc.Channel, is))
	if err != nil {
		return op.doc, err
	}
	if err := op.publishKeepingFence(ctx, next, noteRevoke.New(name)); err != nil {
		return op.doc, err
	}
	return op.doc, op.awaitConverged(ctx)
}
