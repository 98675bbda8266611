package release

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// maxConcurrentListReads limits the reads of a list of releases that are in flight.
const maxConcurrentListReads = 8

// Releases returns the last 50 releases of a channel, newest first.
func (r *Runner) Releases(ctx context.Context, channel string) ([]record.Summary, error) {
	return r.ReleasesSince(ctx, time.Time{}, channel)
}

// ReleasesSince returns the releases of channels that had not ended before a time, newest first. Each channel keeps its
// last 50. If a channel cannot be read, ReleasesSince returns the releases of the others together with the error.
func (r *Runner) ReleasesSince(ctx context.Context, since time.Time, channels ...string) ([]record.Summary, error) {
	lists, errs := r.loadLists(ctx, channels)
	entries := slices.DeleteFunc(slices.Concat(lists...), func(e archiveEntry) bool { return !e.Ended.IsZero() && e.Ended.Before(since) })
	if len(channels) > 1 { // one channel has the true order, whatever the clocks of its runners say
		slices.SortStableFunc(entries, func(a, b archiveEntry) int { return b.Began.Compare(a.Began) })
	}
	r.addMissingDetails(ctx, entries)
	var all []record.Summary
	for _, e := range entries {
		all = append(all, e.Summary)
	}
	return all, errors.Join(errs...)
}

// loadLists returns the releases of each channel, newest first, and the error of each channel.
func (r *Runner) loadLists(ctx context.Context, channels []string) (lists [][]archiveEntry, errs []error) {
	lists, errs = make([][]archiveEntry, len(channels)), make([]error, len(channels))
	forEachConcurrently(len(channels), func(i int) {
		last, earlier, err := r.loadReleases(ctx, channels[i])
		lists[i], errs[i] = withLastRelease(last, earlier), err
	})
	return lists, errs
}

// withLastRelease joins the results of [Runner.loadReleases] into one list.
func withLastRelease(last *record.Record, earlier []archiveEntry) []archiveEntry {
	if last == nil {
		return earlier
	}
	return slices.Insert(earlier, 0, archiveEntry{Summary: last.Summary(), last: last, Code: codeName(last.ParsedPlan()), Conviction: last.Conviction()})
}

// addMissingDetails reads the records of the first 50 entries without details. Lists from before version 0.10.0 have none,
// and a full list drops some. An entry whose record cannot be read stays as it is.
func (r *Runner) addMissingDetails(ctx context.Context, entries []archiveEntry) {
	var lacking []*archiveEntry
	for i := range entries {
		if e := &entries[i]; e.IsZero() && e.last == nil && len(lacking) < maxKeptReleases {
			lacking = append(lacking, e)
		}
	}
	forEachConcurrently(len(lacking), func(i int) {
		if rec, _ := r.loadArchived(ctx, *lacking[i]); rec != nil {
			lacking[i].Details = rec.Summary().Details
		}
	})
}

func forEachConcurrently(n int, f func(i int)) {
	var calls errgroup.Group
	calls.SetLimit(maxConcurrentListReads)
	for i := range n {
		calls.Go(func() error { f(i); return nil })
	}
	_ = calls.Wait() // no call fails
}
