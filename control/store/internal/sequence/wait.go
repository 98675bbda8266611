package sequence

import (
	"cmp"
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/precondition"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
)

// WaitConverged waits until every expected process follows the channel's current document.
// store.Store.WaitConverged has the details.
func WaitConverged(ctx context.Context, s *storage.Client, channel string, limit time.Duration) (model.Doc, error) {
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return model.Doc{}, err
	}
	return op.Doc, op.Await(ctx, "converged", cmp.Or(limit, op.Settings.Timeout), op.ConvergenceBlockers)
}

// WaitUntilNoFaults waits until the colours that serve have processes, and all of them have the version
// that the release expects. store.Store.WaitUntilNoFaults has the details.
func WaitUntilNoFaults(ctx context.Context, s *storage.Client, channel string) error {
	op, err := operation.Load(ctx, s, channel)
	if err != nil {
		return err
	}
	return precondition.AwaitNoFaults(ctx, op, op.Doc.Share)
}
