package record

import (
	"errors"
	"fmt"
)

// ErrNotPassed means that the release has not completed in an earlier stage.
var ErrNotPassed = errors.New("the release has not passed this stage")

// Passed returns nil if this release has completed the given stage of the plan in text, so that the
// next stage may begin. Otherwise the error wraps [ErrNotPassed] and gives the reason.
func (r *Record) Passed(text, stage string) error {
	why, isSamePlan := "", r.BeganWith(text)
	switch {
	case !isSamePlan && r.Stage == stage:
		why = "the stage ran with a different plan; run it again with this plan"
	case !isSamePlan || r.Stage != stage:
		why = fmt.Sprintf("the last release in that stage is %s", r.Release())
	case r.State.Status != Completed:
		why = fmt.Sprintf("release %s is %s in that stage", r.Release(), r.State.Status)
	default:
		return nil
	}
	return fmt.Errorf("stage %s: %w: %s", stage, ErrNotPassed, why)
}
