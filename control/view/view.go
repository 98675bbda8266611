// Package view is for tools: it reads the progress of a release for a display.
// [github.com/bluegreen-go/bluegreen/control] shows how.
package view

import (
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// Watcher follows one channel. Its method Look(ctx) returns the present [Board], and an error.
type Watcher = status.Watcher

// NewWatcher returns a watcher for a channel.
func NewWatcher(s *store.Store, channel string) *Watcher { return status.NewWatcher(s, channel) }

// Board is the state of a channel. Its field Release has the record of the last release, or nil. Its field Timeline is
// the [github.com/bluegreen-go/bluegreen/control/timeline.Timeline] of that release, or nil if it has no plan.
type Board = status.Board
