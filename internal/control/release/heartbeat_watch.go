package release

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// heartbeatWatchTime is the time in which a living runner writes two heartbeats.
const heartbeatWatchTime = 2*lease.HeartbeatInterval + 5*time.Second

// watchOldHeartbeat blocks while only a comparison of two clocks says that the release in the way has no runner. It
// returns when a heartbeat changes, or when none has changed for [heartbeatWatchTime]. It does not block a revert.
// hasWaited means that the pending release may be outdated.
func (r *Runner) watchOldHeartbeat(ctx context.Context, b *pendingRelease) (hasWaited bool, err error) {
	last := b.previousRelease
	if r.beginsRevert || !b.hasUnfinishedRelease() || isStopped(last) || last.IsAmendedBy(b.record.ParsedPlan()) {
		return false, nil
	}
	if r.job.checkMayTakeOver(last, b.record.ParsedPlan(), false) != nil {
		return false, nil //nolint:nilerr // checkMayReplace returns it
	}
	for began := time.Now(); ; hasWaited = true {
		d, err := lease.Load(ctx, r.store, last.Channel)
		if err != nil {
			return hasWaited, nil //nolint:nilerr // checkMayReplace refuses the replacement
		}
		if !mayShowRunner(d, last, time.Since(began)) {
			return hasWaited, nil
		}
		if !hasWaited {
			r.log.Info("release: the last release seems to have no runner; watching its heartbeat first", "channel", last.Channel, "limit", heartbeatWatchTime)
		}
		if err := clock.Sleep(ctx, time.Second); err != nil {
			return true, err
		}
	}
}

// mayShowRunner reports whether a release looks unattended, and a longer watch may still show a runner.
func mayShowRunner(d *lease.List, rec *record.Record, watchedFor time.Duration) bool {
	gone, isGone := errors.AsType[*UnattendedError](unlessNew(checkListHasRunner(d, rec, isHeartbeatRecent)))
	switch {
	case !isGone, gone.Controller != "":
		return false
	case d.Release != rec.Release(): // the first heartbeat may be on its way
		return watchedFor < heartbeatWatchTime
	}
	return gone.Last != nil && d.UnchangedFor() < heartbeatWatchTime
}
