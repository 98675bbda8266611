// Package view is for tools: it reads the progress of a release for a display.
// [github.com/bluegreen-go/bluegreen/control] shows how.
package view

import (
	"context"

	"github.com/bluegreen-go/bluegreen/control/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// Watcher follows one channel.
type Watcher struct{ watcher *status.Watcher }

// NewWatcher returns a watcher for a channel.
func NewWatcher(s *store.Store, channel string) *Watcher {
	return &Watcher{status.NewWatcher(s, channel)}
}

// Board is the state of a channel. Its field Release has the record of the last release, or nil.
type Board struct {
	status.Board

	// Timeline is the progress of that release. It is nil if the channel has had no release with a plan.
	Timeline *timeline.Timeline
}

// Look returns the present state of the channel.
func (w *Watcher) Look(ctx context.Context) (*Board, error) {
	b, err := w.watcher.Look(ctx)
	if err != nil {
		return nil, err
	}
	board := &Board{Board: *b}
	if b.Timeline != nil {
		board.Timeline = &timeline.Timeline{Timeline: *b.Timeline}
		board.Timeline.Traffic.Message = b.Timeline.Traffic
	}
	return board, nil
}
