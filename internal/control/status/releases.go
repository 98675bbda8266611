package status

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// ReadReleases is like [release.Runner.ReleasesSince]. A release that has not ended has the request counts of its
// [Board], or the stored ones if the board cannot be read.
func ReadReleases(ctx context.Context, s *store.Store, since time.Time, channels ...string) ([]record.Summary, error) {
	all, err := release.NewRunner(s).ReleasesSince(ctx, since, channels...)
	for i := range all {
		row := &all[i]
		if !row.Ended.IsZero() {
			continue
		}
		if b, err := NewWatcher(s, row.Channel).Look(ctx); err == nil && b.Timeline != nil && row.IsSameRelease(b.Release.Summary()) {
			users := b.Timeline.Users
			row.Failed, row.Requests, row.Foreign = users.Failed, users.Requests, users.Foreign
		}
	}
	return all, err
}
