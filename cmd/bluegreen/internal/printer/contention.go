package printer

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/release/queue"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WriteContention writes the releases that are in the way, and the jobs that wait. c may be nil.
func WriteContention(out io.Writer, c *status.Contention) {
	if c == nil {
		return
	}
	for i := range c.Holders {
		WriteFact(out, "in the way", describeHolder(&c.Holders[i]))
	}
	WriteFact(out, "waiting jobs", describeJobs(c.Waiting))
}

// writeUnfinished writes the unfinished releases of some channels, and all waiting jobs.
func writeUnfinished(ctx context.Context, out io.Writer, s *store.Store, channels []*sdk.Channel) {
	holders := make([]status.Holder, len(channels))
	store.ForEachChannel(len(channels), func(i int) { holders[i], _ = status.ReadHolder(ctx, s, channels[i].Name) })
	status.AddForecasts(ctx, s, holders)
	for i := range holders {
		if h := &holders[i]; h.Record != nil {
			WriteFact(out, "unfinished", describeHolder(h))
			WriteFact(out, "next", h.Timeline.Next.Text(h.Channel))
		}
	}
	jobs, _ := queue.List(ctx, s) // the list of channels is the result
	WriteFact(out, "waiting jobs", describeJobs(jobs))
}

// describeHolder names a release with its author, its state and the time left.
func describeHolder(h *status.Holder) string {
	switch {
	case h.Record == nil && h.Rules.IsActive():
		return fmt.Sprintf("a manual release of channel %s, last changed by %s", h.Channel, DashIfEmpty(h.By))
	case h.Record == nil:
		return fmt.Sprintf("channel %s has claimed the services, and has no release", h.Channel)
	}
	parts := []string{fmt.Sprintf("release %s of channel %s, begun by %s, %s", h.Release, h.Channel, h.By, describeState(h.Record, h.Timeline))}
	if pause := describePause(h.Record); pause != "" {
		parts[0] += " " + pause
	}
	if h.Unattended != nil {
		parts = append(parts, "no process runs it")
	}
	if left := FormatTimeLeft(h.Timeline); left != "" {
		parts = append(parts, "time left: "+left)
	}
	return strings.Join(parts, "; ")
}

// describePause returns who has paused a release, with the note; "" unless it is paused.
func describePause(rec *record.Record) string {
	c, isPaused := rec.Pause()
	switch {
	case !isPaused:
		return ""
	case c.Why.IsZero():
		return "by " + c.By
	}
	return fmt.Sprintf("by %s: %s", c.By, c.Why)
}

// maxListedJobs is the number of waiting jobs that a line names.
const maxListedJobs = 5

func describeJobs(jobs []queue.Job) string {
	var texts []string
	for _, j := range jobs[:min(len(jobs), maxListedJobs)] {
		text := fmt.Sprintf("%s of channel %s, by %s", j.Release, j.Channel, j.By)
		if j.Kind != "" {
			text = fmt.Sprintf("%s (a %s, so it goes first)", text, j.Kind)
		}
		texts = append(texts, text)
	}
	if more := len(jobs) - len(texts); more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "; ")
}
