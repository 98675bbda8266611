package render

import (
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// CanFix reports whether the panel can replace a release by a fix. The fix of a controller's release is a change in
// the cluster, and plans with stages or configuration need their files. rec may be nil.
func CanFix(rec *record.Record) bool {
	if rec == nil || rec.State.Status != record.Aborted {
		return false
	}
	return rec.ParsedPlan().Deploy.Controller == nil && rec.Stage == "" && len(rec.ParsedPlan().Config) == 0
}

// hasEndedManualRelease reports whether the channel is idle, and its last release had no plan.
func hasEndedManualRelease(c *state.Channel) bool {
	if c.Release == nil {
		return !c.Doc.IsActive() && c.Doc.Release.ID != "" && c.Problem.IsZero()
	}
	return c.Release.IsFollowedByManualRelease(c.Doc)
}

// withoutOutdatedRelease returns the channel without its last plan, if a release without a plan has followed. The
// versions of that plan may no longer run.
func withoutOutdatedRelease(c *state.Channel) *state.Channel {
	if c.Release == nil || !hasEndedManualRelease(c) {
		return c
	}
	current := *c
	if current.Release = nil; c.Board != nil {
		board := *c.Board
		board.Release, board.Timeline = nil, nil
		current.Board = &board
	}
	return &current
}
