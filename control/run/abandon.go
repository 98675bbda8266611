package run

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// inputAbandon is the input of the last change in the log of an abandoned release.
const inputAbandon Input = "abandon"

// Abandon ends the channel's release in any state, and calls [store.Store.Abandon]. It is for a
// [Controller] that has replaced the code of both colours without the steps of the release. An
// abandoned release cannot be rolled back. After an error, the caller must call Abandon again.
func (r *Runner) Abandon(ctx context.Context, channel, why string) error {
	rec, err := loadRecord(ctx, r.store, channel, nil)
	if err != nil && !errors.Is(err, ErrNoRelease) {
		return err
	}
	if rec != nil && !rec.State.Over() {
		rec.Revision++
		rec.Since, why = time.Now().UTC().Truncate(time.Millisecond), truncateReason(why)
		rec.Log = append(rec.Log, Change{Revision: rec.Revision, At: rec.Since, By: r.author, Input: inputAbandon, Why: why, Step: rec.Step().String(), Status: GivenUp})
		rec.State = State{Status: GivenUp, At: len(rec.machine.steps), IsAbandoned: true, Why: why}
		rec.Code = sdk.Both(ColorCode{Runs: UnknownCode, Wants: UnknownCode})
		if err := rec.save(ctx, r.store); err != nil {
			return err
		}
	}
	if _, err := r.store.Abandon(ctx, channel); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	return nil
}
