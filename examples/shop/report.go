package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
)

func messagesLine(m tally.MessageResults) string {
	return fmt.Sprintf("messages                  %d sent (%d without the SDK), %d handled; %d lost, %d handled by two groups, %d on a drained colour, %d redelivered",
		m.Sent, m.SentWithoutSDK, m.Handled, m.Lost, m.HandledByTwoGroups, m.HandledOnDrainedColor, m.Redelivered)
}

func jobsLine(j tally.JobResults) string {
	return fmt.Sprintf("job shards                %d due, %d started; %d missed, %d started twice, %d on a drained colour, %d with a stale fencing token",
		j.RequiredRuns, j.StartedRuns, j.MissedRuns, j.DuplicateRuns, j.RunsOnDrainedColor, j.StaleTokens)
}

// shareLines returns the measured share of each step.
func shareLines(v tally.Verdict) []string {
	lines := []string{"", "step                                  channel   wanted blue   measured       interval     requests"}
	for _, s := range v.Samples {
		lines = append(lines, fmt.Sprintf("%-37s %-9s %8.1f %%  %8.2f %%  %6.2f … %6.2f %%  %7d",
			s.Step, s.Channel, 100*s.WantBlueFraction(), 100*s.BlueFraction(), 100*s.LowerBound, 100*s.UpperBound, s.Requests))
	}
	return lines
}

// measurementLines returns the totals of the run.
func measurementLines(v tally.Verdict) []string {
	lines := []string{
		"",
		fmt.Sprintf("requests                  %d, which caused %d calls, in %.0f s", v.Requests, v.Calls, v.Seconds),
		fmt.Sprintf("calls without the SDK     %d", v.CallsWithoutSDK),
		fmt.Sprintf("failed requests           %d", v.FailedRequests),
		fmt.Sprintf("cross-colour requests     %d (allowed: %d during the abort, %d from the caller without the SDK)", v.Crossings.Unexpected, v.Crossings.DuringAbort, v.Crossings.WithoutSDK),
		fmt.Sprintf("calls to a drained colour %d (%d drains)", v.CallsOnDrainedColor, v.Certificates),
		messagesLine(v.Messages),
		jobsLine(v.Jobs),
		fmt.Sprintf("registry writes           %d to %d instance records for %d rule changes; records with excess writes: %d", v.RegistryWrites.Writes, v.RegistryWrites.Records, v.RegistryWrites.RuleChanges, len(v.RegistryWrites.ExcessWrites)),
		fmt.Sprintf("waited for a CPU          %.0f %% of the time in the worst period of %v", 100*v.CPUWaitRatio, delayWindow),
	}
	for _, version := range slices.Sorted(maps.Keys(v.WrongTotals)) {
		lines = append(lines, fmt.Sprintf("wrong totals, version %-3s %d (%d after the abort)", version, v.WrongTotals[version], v.WrongTotalsAfterAbort))
	}
	for _, e := range v.Errors {
		lines = append(lines, "  "+truncate(e, 600))
	}
	return append(lines, "")
}

// conclusionLines says whether the release has met its guarantees, has broken one, or has run on a
// machine that is too slow to tell.
func conclusionLines(v tally.Verdict, verbose bool) (lines []string) {
	if v.OK {
		return []string{ansiBold + ansiGreen + "The release met its guarantees." + ansiReset}
	}
	for _, f := range v.Failures {
		lines = append(lines, "  "+f)
	}
	if !v.IsMachineTooSlow() {
		return slices.Insert(lines, 0, ansiBold+ansiRed+"The release did NOT meet its guarantees:"+ansiReset)
	}
	if !verbose {
		lines = nil
	}
	first, _, _ := strings.Cut(v.Failures[0], "\n")
	return append(lines,
		fmt.Sprintf("%sThis machine is too slow for the shop:%s for %v, the shop waited for a CPU %.0f %% of the time.", ansiBold, ansiReset, delayWindow, 100*v.CPUWaitRatio),
		"That causes timeouts, so this run does not show whether the release meets its guarantees. First failure: "+truncate(first, 160),
		"Run it again with two free cores; -v shows all measurements and failures.")
}
