package rmq

import (
	"net/url"
	"os"
	"time"

	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A broadcasting consumer pauses in withdrawn code, and in a process that starts in a drain. If the process is
// replaced during the pause, the next process continues at its offsets. Otherwise the host would miss the messages of
// the pause, which it gets without a release.

// maxPausedOffsetsAge keeps a host that returns after a long time from reading old messages.
const maxPausedOffsetsAge = 24 * time.Hour

// pausedOffsetsPath returns the file for the offsets of a pause, next to the last-good file. It returns "" if the
// consumer has its own file, or does not begin at the end of the queues and so misses nothing.
func (d *Driver) pausedOffsetsPath() string {
	set := d.settings
	if !set.isBroadcasting || set.offsetPath(d.config.Group) != "" || set.startPosition.Kind != pullloop.FromLastOffset {
		return ""
	}
	lastGood := d.messages.client().Process().SavedDocuments.LastGoodPath
	if lastGood == "" || d.messages.client().Identity().Color == sdk.Neutral {
		return ""
	}
	return lastGood + ".broadcast-" + url.QueryEscape(d.config.Group) + ".json"
}

// loadPausedOffsets continues at the offsets of a paused predecessor, if there was one.
func (d *Driver) loadPausedOffsets() {
	path := d.pausedOffsetsPath()
	if info, err := os.Stat(path); err != nil || time.Since(info.ModTime()) > maxPausedOffsetsAge {
		return
	}
	if err := d.offsets.LoadFrom(path); err != nil {
		d.log.Warn("bluegreen: cannot read the offsets of a paused broadcasting consumer; beginning at the end of the queues", "group", d.config.Group, "error", err)
	}
}

// savePausedOffsets writes the offsets if the rules pause the consumer.
func (d *Driver) savePausedOffsets() {
	path, client := d.pausedOffsetsPath(), d.messages.client()
	id := client.Identity()
	ch := client.Rules().ActiveChannel(id.Service)
	if isPaused := ch.IsWithdrawn(id.Color) || ch.DrainedColor() == id.Color && !d.hasConsumed.Load(); path == "" || !isPaused {
		return
	}
	if err := d.offsets.SaveTo(path); err != nil {
		d.log.Warn("bluegreen: cannot save the offsets of a paused broadcasting consumer; after a restart it misses the messages of the pause; make the file writable", "file", path, "error", err)
	}
}

// removePausedOffsets ends the pause, so that a later restart begins at the end of the queues again.
func (d *Driver) removePausedOffsets() {
	if path := d.pausedOffsetsPath(); path != "" {
		_ = os.Remove(path) // the file is usually missing
	}
}
