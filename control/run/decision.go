package run

import (
	"context"
	"errors"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/response"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// storeResult stores the input with which the present state has ended. It waits for the backend without
// a limit. It returns nil if another process has changed the release first.
func (r *Runner) storeResult(ctx context.Context, rec *Record, health *healthWatcher, in Input, why string) error {
	if hold := health.state.Hold; in == GateBad || hold.Reason != "" || in == Shift && hold.Purpose == response.FallingBack {
		ctx = r.announceDelays(ctx, rec, why)
	}
	r.recordLaterOutages(ctx, rec)
	r.recordVersionsAndDrains(ctx, rec, in)
	r.recordDeadLetters(ctx, rec, in)
	change := health.addVerdict(Change{Input: in, By: r.author, Why: why})
	switch {
	case in == GateBad:
		return r.storeFailedGate(ctx, rec, change)
	case in == Shift || rec.State.Status == Running || rec.State.Status == Holding:
		return r.storeUnderWatch(ctx, rec, health, change)
	}
	err := rec.applyChange(ctx, r.store, change)
	if rec.State.Status == Aborting && errors.Is(err, sdk.ErrPermanent) {
		return sleep(ctx, abortRetryInterval) // the next round repeats the abort
	}
	return ignoreConflict(err)
}

func ignoreConflict(err error) error {
	if errors.Is(err, sdk.ErrConflict) {
		return nil
	}
	return err
}

// storeUnderWatch stores a change. If the backend delays that, the gates watch the new code meanwhile,
// and a failed gate replaces the change.
func (r *Runner) storeUnderWatch(ctx context.Context, rec *Record, health *healthWatcher, change Change) error {
	attempt, cancel := context.WithCancel(ctx)
	defer cancel()
	err := rec.applyChange(documents.WithDelayObserver(attempt, func(error) { cancel() }), r.store, change)
	if err == nil || attempt.Err() == nil || errors.Is(err, sdk.ErrPermanent) && change.Input != Shift {
		return ignoreConflict(err)
	}
	in, why, err := r.runUntilReleaseChanges(ctx, rec, "", func(ctx context.Context, _ *Record) error {
		return health.watchDuring(ctx, response.Working, func(ctx context.Context, rec *Record) error {
			for {
				err := new(*rec).applyChange(ctx, r.store, change) // the gates read rec
				if !errors.Is(err, sdk.ErrPermanent) || sleep(ctx, abortRetryInterval) != nil {
					return err
				}
			}
		})
	})
	switch in {
	case "":
		return err
	case GateBad, Shift:
		return r.storeResult(ctx, rec, health, in, why)
	}
	return ignoreConflict(rec.applyChange(ctx, r.store, health.addVerdict(Change{Input: in, By: r.author, Why: why})))
}

// storeFailedGate tries until the change is stored, also if the backend refuses it. The gate may not fail
// again, for example because operators have stopped the bad processes. Only another decision replaces it.
func (r *Runner) storeFailedGate(ctx context.Context, rec *Record, change Change) error {
	for current := rec; ; {
		switch err := current.applyChange(ctx, r.store, change); {
		case errors.Is(err, sdk.ErrConflict):
			if current, err = loadRecord(ctx, r.store, rec.Channel, nil); err != nil || !current.hasOnlyProgressedSince(rec) {
				return err
			}
		case !errors.Is(err, sdk.ErrPermanent):
			return err
		}
		if err := sleep(ctx, r.pollInterval); err != nil {
			return err
		}
	}
}

// hasOnlyProgressedSince reports whether a failed gate of an earlier record still aborts this one.
func (r *Record) hasOnlyProgressedSince(earlier *Record) bool {
	next, _, err := r.next(GateBad)
	return err == nil && next.Status == Aborting && !slices.ContainsFunc(r.Log, func(c Change) bool {
		return c.Revision > earlier.Revision && !slices.Contains([]Input{Done, Elapsed, Shift, Pause, Resume}, c.Input)
	})
}
