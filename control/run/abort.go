package run

import (
	"context"
	"errors"
	"fmt"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Abort aborts the channel's release and blocks until the abort is complete. Its first publish
// sends all new requests to the colour with the old code and does not wait for any process. Abort
// needs no other process that runs the release, and it continues an abort that is in progress. If
// it returns an error after the release has become aborting, the error describes the remaining
// work; call Abort again to finish it.
func (r *Runner) Abort(ctx context.Context, channel, why string) (*Record, error) {
	rec, err := r.Submit(ctx, channel, Abort, why)
	if rec != nil && errors.Is(err, ErrIllegal) && rec.State.Status == Aborting {
		err = nil
	}
	if err != nil {
		return rec, err
	}
	return r.finishAbort(ctx, rec)
}

// finishAbort executes an [Abort] that the record has taken. If the release has not changed the
// channel yet, the abort ends the release.
func (r *Runner) finishAbort(ctx context.Context, rec *Record) (*Record, error) {
	r = r.withOutageRetries()
	announce, finishAnnouncements := r.announceUnlessRunnerDoes(ctx, rec)
	defer func() { finishAnnouncements(rec) }()
	alive := r.startHeartbeats(ctx, rec.Channel)
	defer alive.stopAndWait()
	r.store = r.store.With(store.WithObserver(alive.recordWait))
	began := rec.State
	for seen := rec.Revision; ; {
		alive.setReadRevision(rec)
		seen = r.reportChanges(rec, seen)
		announce(rec)
		if rec.State.Status != began.Status || rec.State.Back != began.Back || rec.State.Over() {
			return rec, nil
		}
		if r.controller != nil {
			if err := r.controller.Check(rec); err != nil {
				return rec, err
			}
		}
		var failure error
		do := r.executeStep
		if rec.State.Status == Aborting {
			do = r.abort
		}
		in, why, err := r.runUntilReleaseChanges(ctx, rec, Done, func(ctx context.Context, rec *Record) error {
			failure = do(ctx, rec)
			return failure
		})
		switch in, why = r.rerouteRollback(ctx, rec, in, why); {
		case err != nil:
			return rec, err
		case in == Fail, in == GateBad:
			if rec.State.Status == Aborting {
				_ = rec.applyChange(ctx, r.store, Change{Input: Fail, By: r.author, Why: why}) // the caller gets the failure in any case
			}
			return rec, fmt.Errorf("release of %s is %s: %w", rec.Channel, rec.State.Status, failure)
		case in == inputAbortTooLate && !rec.State.ByRollback:
			return rec, errors.Join(failure, rec.applyChange(ctx, r.store, Change{Input: in, By: r.author, Why: why}))
		case in != "":
			r.recordVersionsAndDrains(ctx, rec, in)
			r.recordDeadLetters(ctx, rec, in)
			if err := rec.applyChange(ctx, r.store, Change{Input: in, By: r.author, Why: why}); err != nil && !errors.Is(err, sdk.ErrConflict) {
				return rec, err
			}
		}
		if rec, err = loadRecord(ctx, r.store, rec.Channel, rec); err != nil {
			return rec, err
		}
	}
}
