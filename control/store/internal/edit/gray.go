package edit

import (
	"context"
	"reflect"

	"github.com/bluegreen-go/bluegreen/control/store/internal/lists"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/control/store/internal/transition"
)

// LoadGrayRules returns the gray rules of a channel.
func LoadGrayRules(ctx context.Context, s *storage.Client, channel string) (transition.Gray, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return transition.Gray{}, err
	}
	return transition.ExtractGrayRules(doc.Channel), nil
}

// SetGray replaces the gray rules of a channel and waits until all processes follow.
// store.Store.SetGray has the details.
func SetGray(ctx context.Context, s *storage.Client, channel string, g transition.Gray) (model.Doc, error) {
	if err := g.Validate(); err != nil {
		return model.Doc{}, err
	}
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return model.Doc{}, err
	}
	next := transition.NextRevision(op.Doc.Channel)
	transition.SetGray(next, g)
	if reflect.DeepEqual(transition.ExtractGrayRules(next), transition.ExtractGrayRules(op.Doc.Channel)) {
		return op.Doc, op.AwaitConverged(ctx)
	}
	if err := lists.Check(ctx, s, next); err != nil {
		return op.Doc, err
	}
	if err := op.PublishKeepingFence(ctx, next, "gray rules"); err != nil {
		return op.Doc, err
	}
	return op.Doc, op.AwaitConverged(ctx)
}
