package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
)

func messagesLine(m tally.Messages) string {
	return fmt.Sprintf("messages                  %d, %d without the SDK, handled %d; lost %d, with two owners %d, on drained %d, repeated %d",
		m.Sent, m.Plain, m.Handled, m.Lost, m.TwoOwners, m.OnDrained, m.Repeated)
}

func jobsLine(j tally.Jobs) string {
	return fmt.Sprintf("job items                 %d due, %d begun; missed %d, begun twice %d, on drained %d, with an old token %d",
		j.Fires, j.Starts, j.Missed, j.Doubles, j.OnDrained, j.OldTokens)
}

// measurementLines returns what the run has measured.
func measurementLines(v tally.Verdict) []string {
	lines := []string{"", "step                                  channel   wanted blue   measured       interval        roots"}
	for _, s := range v.Samples {
		lines = append(lines, fmt.Sprintf("%-37s %-9s %8.1f %%  %8.2f %%  %6.2f … %6.2f %%  %7d",
			s.Step, s.Channel, 100*s.WantBlue(), 100*s.PartBlue(), 100*s.Low, 100*s.High, s.Roots))
	}
	lines = append(lines, "",
		fmt.Sprintf("roots                     %d, %d calls behind them, in %.0f s", v.Roots, v.Calls, v.Seconds),
		fmt.Sprintf("calls without the SDK     %d", v.PlainCalls),
		fmt.Sprintf("failed requests           %d", v.Failed),
		fmt.Sprintf("crossings                 %d (in the abort window %d, entered without the SDK %d)", v.Crossings.Outside, v.Crossings.Abort, v.Crossings.Plain),
		fmt.Sprintf("calls on drained          %d, under %d certificates", v.OnDrained, v.Certificates),
		messagesLine(v.Messages),
		jobsLine(v.Jobs),
		fmt.Sprintf("registry writes           %d of %d records for %d rule changes; without a change: %d", v.Writes.Writes, v.Writes.Records, v.Writes.Changes, len(v.Writes.Extra)),
		fmt.Sprintf("waited for a CPU          %.0f %% of the worst %v", 100*v.CPUWait, delayWindow),
	)
	for _, version := range slices.Sorted(maps.Keys(v.Wrong)) {
		lines = append(lines, fmt.Sprintf("wrong totals of %-9s %d, after the abort %d", version, v.Wrong[version], v.WrongLate))
	}
	for _, e := range v.Errors {
		lines = append(lines, "  "+clip(e, 600))
	}
	return append(lines, "")
}

// conclusionLines says whether the release has kept its promises, has broken one, or has run on a
// machine that is too slow to tell.
func conclusionLines(v tally.Verdict, verbose bool) (lines []string) {
	if v.OK {
		return []string{bold + greenText + "The release kept its promises." + plainText}
	}
	for _, f := range v.Failures {
		lines = append(lines, "  "+f)
	}
	if !v.IsTooSlow() {
		return slices.Insert(lines, 0, bold+redText+"The release did NOT keep its promises:"+plainText)
	}
	if !verbose {
		lines = nil
	}
	first, _, _ := strings.Cut(v.Failures[0], "\n")
	return append(lines,
		fmt.Sprintf("%sThis machine is too slow for the shop:%s for %v, the shop waited for a CPU %.0f %% of the time.", bold, plainText, delayWindow, 100*v.CPUWait),
		"That causes timeouts, so this run does not show whether the release keeps its promises. First failure: "+clip(first, 160),
		"Run it again with two free cores; -v shows all measurements and failures.")
}
