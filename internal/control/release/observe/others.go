package observe

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/checks"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// othersInterval is the time between two reads of the other releases.
const othersInterval = 5 * time.Second

// RecordPath sets [record.Facts.Path] for a new release. Later it reads only the reports of its own callers and callees.
// last is the previous release, or nil.
func (r Reader) RecordPath(ctx context.Context, rec, last *record.Record, ch *sdk.Channel) {
	if ch.IsActive() && last != nil {
		rec.Facts.Path = last.Facts.Path
	}
	reports, _ := r.Store.With(noRetries).ChannelReports(ctx, ch) // the readable ones; each later read adds to the path
	rec.Facts.Path = rec.Facts.Path.With(slices.Concat(ch.Services, rec.Facts.Joined), reports)
}

// readOthers sets what the releases on the path do. It reads them only while users suffer, and keeps the last result
// if the backend does not answer.
func (o *Observer) readOthers(ctx context.Context, f *checks.Fleet, state monitor.State) {
	if !state.NeedsOthers(time.Now()) || o.record.WatchPhase() == response.Unwatched {
		return
	}
	if time.Since(o.othersReadAt) >= othersInterval {
		ctx, cancel := context.WithTimeout(ctx, othersInterval)
		defer cancel()
		if others, err := o.loadOthers(ctx, f); err == nil {
			o.others = others
		}
		o.othersReadAt = time.Now()
	}
	f.Others = o.others
}

func (o *Observer) loadOthers(ctx context.Context, f *checks.Fleet) (others response.Others, err error) {
	client := o.client
	client.Store = client.Store.With(noRetries)
	index, err := client.Store.Index(ctx)
	if err != nil {
		return others, err
	}
	path := o.record.Facts.Path.With(f.Rules.Services, f.Reports)
	onPath := store.OtherOwners(index, f.Rules.Name, path.Services)
	for _, channel := range store.OtherOwners(index, f.Rules.Name, slices.Concat(path.Services, path.Siblings)) {
		rec, _ := client.Load(ctx, channel, nil)
		isOnPath := slices.Contains(onPath, channel)
		isByHand := rec == nil || rec.State.Over() // or its record is unreadable
		if isOnPath && (isByHand || rec.MayServeNewCode()) {
			others.WithShare = cmp.Or(others.WithShare, channel)
		}
		if !isByHand {
			others.Add(rec.AsCulprit(), isOnPath)
		}
	}
	return others, context.Cause(ctx)
}
