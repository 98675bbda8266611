package record

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// TurnedBackBy returns the operator whose abort or rollback the release executes now. It returns "" if the release
// goes forward, or if the runner has turned it back.
func (r *Record) TurnedBackBy() string {
	if !r.State.isGoingBack() {
		return ""
	}
	for _, c := range slices.Backward(r.Log) {
		switch {
		case c.Input == GateBad, c.Input == Witness, c.IsOwnRollback():
			return ""
		case c.Input == Abort, c.Input == Rollback, c.Input == GiveUp:
			return c.By
		}
	}
	return ""
}

// Pause returns the change that has paused the release, and false if it is not paused.
func (r *Record) Pause() (Change, bool) {
	for _, c := range slices.Backward(r.Log) {
		if r.State.Status == Paused && c.Input == Pause {
			return c, true
		}
	}
	return Change{}, false
}

// IsFollowedByManualRelease reports whether a release without a plan has begun and ended in the channel after this one.
func (r *Record) IsFollowedByManualRelease(ch *sdk.Channel) bool {
	// A release that has ended before it activated the channel also leaves another name there.
	const leastPublishes = 2 // activate and finish
	return r.State.Over() && !ch.IsActive() && ch.Release.ID != r.Release() && ch.Revision >= r.Base+leastPublishes
}
