package store

import (
	"cmp"
	"context"
	"time"
)

// WaitConverged waits until every expected process follows the channel's current document. A
// limit of 0 stands for the limit of [WithTimeout].
func (s *Store) WaitConverged(ctx context.Context, channel string, limit time.Duration) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	return op.doc, op.Await(ctx, waitConverged.New(), cmp.Or(limit, op.settings.Timeout), op.convergenceBlockers)
}

// WaitFaultless waits until the colours that serve have processes, and all of them have the version
// that the release expects. The operations that shift traffic do this by themselves.
func (s *Store) WaitFaultless(ctx context.Context, channel string) error {
	op, err := loadOperation(ctx, s, channel)
	if err != nil {
		return err
	}
	return awaitNoFaults(ctx, op, op.doc.Share)
}
