package releases

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// followInterval is the time between two readings of a rollback that another process executes.
const followInterval = time.Second

// handOver stores the rollback, and waits until the living runner has executed it.
func (r *rollback) handOver(ctx context.Context, p *release.RollbackPreview) error {
	r.client.Out.Logf("%s: %s\n", r.channel, p.HandOverText())
	rec, err := r.begin(ctx, p)
	if err != nil || r.isDryRun {
		return err
	}
	if rec, err = r.follow(ctx, rec); err != nil {
		return err
	}
	if !rec.State.Over() && rec.State.Status != record.Failed { // the runner has gone, or lacks the command too
		r.release, r.isConditional = rec.Release(), false
		return r.execute(ctx)
	}
	r.client.Activity.Stop()
	if err := printRelease(r.client.Out, r.readResult(ctx, r.store, rec), r.events.isVerbose); !errors.Is(err, exit.ErrReleaseGivenUp) {
		return err
	}
	return checkAllStopped(rec)
}

// follow prints the events of a rollback until it has ended, has failed or has lost its runner.
func (r *rollback) follow(ctx context.Context, rec *record.Record) (*record.Record, error) {
	r.client.Activity.Set("another process rolls the release back", 0)
	for {
		for _, e := range timeline.Events(rec, r.events.lastSkippedRevision) {
			r.events.logEvent(e)
		}
		r.events.logChange(rec.Log[len(rec.Log)-1])
		if rec.State.Status == record.Failed || !r.releases.CanHandOver(ctx, rec) && r.isUnchanged(ctx, rec) {
			return rec, nil
		}
		if !pause.For(ctx, followInterval) {
			return nil, context.Cause(ctx)
		}
		now, err := r.releases.Find(ctx, r.channel, rec.Release()) // the next release may have begun
		if err != nil {
			return nil, err
		}
		rec = now
	}
}

// isUnchanged reports whether a record is still the stored one. A runner removes its heartbeat after its last change.
func (r *rollback) isUnchanged(ctx context.Context, rec *record.Record) bool {
	now, err := r.releases.Get(ctx, r.channel)
	return rec.State.Over() || err != nil || now.Revision == rec.Revision
}
