package run

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// rewindToLastShare prepares the record for the input [Retry], or for a repeated [Rollback]. If an emergency stop
// has taken away the share on which the failed step builds, the release continues with the step that gives it.
func (r *Runner) rewindToLastShare(ctx context.Context, rec *Record) error {
	failed := rec.Step()
	if rec.State.Status != Failed || failed.Kind == plan.Share || failed.Phase != plan.Verifying && failed.Kind != plan.Finish {
		return nil
	}
	ch, err := r.loadChannel(ctx, rec.Channel)
	if err != nil || !ch.IsActive() {
		return err
	}
	for i, step := range slices.Backward(rec.machine.Steps(rec.State)[:rec.State.At]) {
		if step.Kind != plan.Share {
			continue
		}
		if slices.ContainsFunc(sdk.Colors[:], func(c sdk.Color) bool { return step.Share.Of(c) > 0 && ch.StageOf(c) == sdk.Registered }) {
			rec.markOriginalsWritten()
			rec.State.At = i
		}
		break
	}
	return nil
}
