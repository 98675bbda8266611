package release

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// EarlierAttempts returns the attempts that have led to a release, oldest first: the earlier releases with its name,
// and the unfinished releases that it or one of these has replaced. It searches [Runner.Releases].
func (r *Runner) EarlierAttempts(ctx context.Context, rec *record.Record) ([]*record.Record, error) {
	_, earlier, err := r.loadReleases(ctx, rec.Channel)
	if err != nil {
		return nil, err
	}
	own := rec.Summary()
	earlier = earlier[slices.IndexFunc(earlier, func(e archiveEntry) bool { return e.IsSameRelease(own) })+1:]
	var attempts []*record.Record
	names, followsAttempt := []string{own.Release}, true
	for _, e := range earlier {
		// A name that was completed is free for another release as soon as a further one has followed.
		isRepeated := slices.Contains(names, e.Release) && e.Stage == own.Stage && e.Result != string(record.Completed)
		if followsAttempt = isRepeated || followsAttempt && e.Result == record.ResultReplaced; !followsAttempt {
			continue
		}
		attempt, err := r.loadArchived(ctx, e)
		if err != nil {
			return nil, err
		}
		if attempt != nil { // a damaged record must not keep the report from being written
			attempts, names = append(attempts, attempt), append(names, e.Release)
		}
	}
	slices.Reverse(attempts)
	return attempts, nil
}
