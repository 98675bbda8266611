package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Terminal colours.
const (
	ansiReset = "\x1b[0m"
	ansiBold  = "\x1b[1m"
	ansiDim   = "\x1b[2m"
	ansiBlue  = "\x1b[94m"
	ansiGreen = "\x1b[92m"
	ansiRed   = "\x1b[91m"
)

// barWidth is the width of the bar that shows a share.
const barWidth = 40

// frame is the content of one frame of the live view.
type frame struct {
	subtitle    string
	elapsed     time.Duration
	steps       []step
	currentStep int
	stepElapsed time.Duration
	stats       tally.Stats
	rows        []row
	events      []string
}

// row is one service in the process table.
type row struct {
	service string
	channel string
	cells   map[sdk.Color][]cell
}

// cell is one process.
type cell struct {
	version        string
	callsPerSecond float64 // calls per second
	isReady        bool
}

// render returns the lines of the frame.
func (b frame) render() []string {
	lines := []string{
		fmt.Sprintf("%sA blue-green release%s  %s  %s%s%s", ansiBold, ansiReset, formatDuration(b.elapsed), ansiDim, b.subtitle, ansiReset), "",
	}
	lines = append(lines, b.renderSteps()...)
	lines = append(lines, "", fmt.Sprintf("%s%-8s %8s  %-*s  %9s  %s%s", ansiDim, "channel", "wanted", barWidth, "recent requests", "blue", "in this step", ansiReset))
	for _, channel := range []string{shopChannel, financeChannel} {
		lines = append(lines, b.renderShare(channel))
	}
	lines = append(lines, "", fmt.Sprintf("%s%-13s %-24s %s%s", ansiDim, "service", "blue, calls per second", "green", ansiReset))
	for _, r := range b.rows {
		lines = append(lines, r.render(b.stats.DrainedColors[r.channel]))
	}
	lines = append(lines, "", formatTotals(b.stats), formatCrossings(b.stats), formatShardCounts(b.stats), "")
	for i := range maxVisibleEvents {
		text := ""
		if i < len(b.events) {
			text = ansiDim + truncate(b.events[i], 118) + ansiReset
		}
		lines = append(lines, text)
	}
	return lines
}

// renderSteps shows the current step and its neighbours.
func (b frame) renderSteps() []string {
	const around = 2
	first := min(max(0, b.currentStep-1-around), max(0, len(b.steps)-2*around-1))
	var lines []string
	for i := first; i < min(len(b.steps), first+2*around+1); i++ {
		n := fmt.Sprintf("%2d/%d", i+1, len(b.steps))
		switch {
		case i+1 < b.currentStep:
			lines = append(lines, fmt.Sprintf("%s  ✓ %s  %s%s", ansiDim, n, b.steps[i], ansiReset))
		case i+1 == b.currentStep:
			lines = append(lines, fmt.Sprintf("%s  ▶ %s  %s%s  %s", ansiBold, n, b.steps[i], ansiReset, formatDuration(b.stepElapsed)))
		default:
			lines = append(lines, fmt.Sprintf("%s    %s  %s%s", ansiDim, n, b.steps[i], ansiReset))
		}
	}
	return lines
}

// renderShare shows the split of a channel. The bar shows the most recent requests.
func (b frame) renderShare(channel string) string {
	part, measured := b.stats.RecentBlueFraction[channel]
	want, count := "", ""
	if s, ok := b.stats.Samples[channel]; ok {
		want = fmt.Sprintf("%d:%d", s.WantShare.Blue, s.WantShare.Green)
		count = fmt.Sprintf("%5.1f %% of %d requests", 100*s.BlueFraction, s.Requests)
	}
	bar, percent := strings.Repeat("·", barWidth), ""
	if measured {
		n := int(part*barWidth + 0.5)
		if part > 0 {
			n = max(n, 1)
		}
		bar = ansiBlue + strings.Repeat("█", n) + ansiGreen + strings.Repeat("█", barWidth-n) + ansiReset
		percent = fmt.Sprintf("%5.1f %%", 100*part)
	}
	return fmt.Sprintf("%-8s %8s  %s  %9s  %s", channel, want, bar, percent, count)
}

// render shows a service. drained contains the colours that have a certificate.
func (r row) render(drained sdk.Live) string {
	if cells := r.cells[sdk.Neutral]; len(cells) > 0 {
		return fmt.Sprintf("%-13s %s", r.service, renderCells(cells, ansiReset, false))
	}
	return fmt.Sprintf("%-13s %s %s", r.service, renderCells(r.cells[sdk.Blue], ansiBlue, drained.Has(sdk.Blue)),
		renderCells(r.cells[sdk.Green], ansiGreen, drained.Has(sdk.Green)))
}

// renderCells shows the processes of one colour of a service. Processes without calls are dimmed.
func renderCells(cells []cell, color string, drained bool) string {
	var b strings.Builder
	for i := range processesPerColor {
		text, paint := "-", ansiDim
		if i < len(cells) {
			c := cells[i]
			switch {
			case !c.isReady:
				text = c.version + " start"
			case drained && c.callsPerSecond == 0:
				text = c.version + " drained"
			default:
				text = fmt.Sprintf("%s %5.0f", c.version, c.callsPerSecond)
			}
			if c.callsPerSecond > 0 {
				paint = color
			}
		}
		fmt.Fprintf(&b, "%s%-11s%s ", paint, text, ansiReset)
	}
	return b.String()
}

// formatTotals returns one line with the totals of the run so far.
func formatTotals(l tally.Stats) string {
	return fmt.Sprintf("%d requests, %d calls · failed %d · cross-colour %d (in abort %d, no SDK %d) · calls to drained colour %d · wrong totals %d",
		l.Requests, l.Calls, l.FailedRequests, l.Crossings.Unexpected, l.Crossings.DuringAbort, l.Crossings.WithoutSDK, l.CallsOnDrainedColor, l.WrongTotals)
}

// formatShares returns one line with the shares that are currently measured.
func formatShares(l tally.Stats) (s string) {
	for _, channel := range slices.Sorted(maps.Keys(l.Samples)) {
		st := l.Samples[channel]
		s += fmt.Sprintf(" · %s %d:%d → %.1f %% blue", channel, st.WantShare.Blue, st.WantShare.Green, 100*st.BlueFraction)
	}
	return s
}

// formatShardCounts returns one line with the number of shards of the last settlement that each colour has
// started.
func formatShardCounts(l tally.Stats) string {
	return fmt.Sprintf("job shards: blue %d, green %d", l.ShardsByColor.Blue, l.ShardsByColor.Green)
}

// formatCrossings lists the cross-colour calls that the SDK has counted, by reason.
func formatCrossings(l tally.Stats) string {
	var parts []string
	for _, reason := range slices.Sorted(maps.Keys(l.CrossingsByReason)) {
		parts = append(parts, fmt.Sprintf("%s %d", reason, l.CrossingsByReason[reason]))
	}
	if len(parts) == 0 {
		parts = append(parts, "none")
	}
	return "cross-colour calls counted by the SDK: " + strings.Join(parts, ", ")
}

// String returns one line with the title and the share of the step.
func (s step) String() string {
	if s.share == (sdk.PerColor[int]{}) {
		return s.title
	}
	return fmt.Sprintf("%s: blue %d, green %d", s.title, s.share.Blue, s.share.Green)
}

func formatDuration(d time.Duration) string {
	return fmt.Sprintf("%d:%02d", int(d.Minutes()), int(d.Seconds())%60)
}

// truncate shortens a text to n characters.
func truncate(text string, n int) string {
	if r := []rune(text); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return text
}
