package store

import (
	"context"
	"reflect"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
)

// Gray returns the gray rules of a channel.
func (s *Store) Gray(ctx context.Context, channel string) (transition.Gray, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return transition.Gray{}, err
	}
	return transition.ExtractGrayRules(doc.Channel), nil
}

// SetGray replaces the gray rules of a channel and waits until all processes follow. It does not
// change shares or stages, so a release in the channel continues. If g is invalid, the error
// wraps an [sdk.FieldError].
func (s *Store) SetGray(ctx context.Context, channel string, g transition.Gray) (Doc, error) {
	if err := g.Validate(); err != nil {
		return Doc{}, err
	}
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	next := transition.NextRevision(op.doc.Channel)
	transition.SetGray(next, g)
	if reflect.DeepEqual(transition.ExtractGrayRules(next), transition.ExtractGrayRules(op.doc.Channel)) {
		return op.doc, op.awaitConverged(ctx)
	}
	if err := s.CheckLists(ctx, next); err != nil {
		return op.doc, err
	}
	if err := op.publishKeepingFence(ctx, next, noteGray.New()); err != nil {
		return op.doc, err
	}
	return op.doc, op.awaitConverged(ctx)
}
