package run

import (
	"context"
	"slices"
)

// recordStepBegun records that the present step has begun. If its runner dies, another one may then end the
// step outside of the plan's time windows.
func (r *Runner) recordStepBegun(ctx context.Context, rec *Record) error {
	if len(rec.plan.Caps.Windows) == 0 {
		return nil
	}
	return r.editRunners(ctx, rec.Channel, func(d *runnerList) { d.Begun = rec.Revision })
}

// hasStepBegun reports whether the present step has begun before, in this process or another one.
func (r *Runner) hasStepBegun(ctx context.Context, rec *Record) bool {
	d, err := r.loadRunners(ctx, rec.Channel)
	return err == nil && d.Begun > 0 && rec.isStillInSameStep(d.Begun)
}

// isStillInSameStep reports whether the release has stayed in its step since the revision. The step
// may have been paused, or may have failed and been repeated.
func (r *Record) isStillInSameStep(revision int64) bool {
	return !slices.ContainsFunc(r.Log, func(c Change) bool {
		return c.Revision > revision && !slices.Contains([]Input{Pause, Resume, Fail, Retry, Override, Shift}, c.Input)
	})
}
