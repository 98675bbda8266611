package jobs_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/job"
)

// matchingRunStarts returns the starts of all matching runs.
func matchingRunStarts(all []joblog.Entry, match func(joblog.Entry) bool) (found []joblog.Entry) {
	for _, e := range all {
		if !e.IsEnd && match(e) {
			found = append(found, e)
		}
	}
	return found
}

// matchProcess returns a function that matches the entries of a process.
func matchProcess(process string) func(joblog.Entry) bool {
	return func(e joblog.Entry) bool { return e.Process == process }
}

func matchAnyEntry(joblog.Entry) bool { return true }

// findRunEnd returns the end of a run, if the log contains it.
func findRunEnd(all []joblog.Entry, start joblog.Entry) (joblog.Entry, bool) {
	i := slices.IndexFunc(all, func(e joblog.Entry) bool { return e.IsEnd && e.Shard == start.Shard && e.Token == start.Token })
	if i < 0 {
		return joblog.Entry{}, false
	}
	return all[i], true
}

// unfinishedRuns returns the matching runs that have started and not ended.
func unfinishedRuns(all []joblog.Entry, match func(joblog.Entry) bool) []joblog.Entry {
	return slices.DeleteFunc(matchingRunStarts(all, match), func(s joblog.Entry) bool {
		_, ended := findRunEnd(all, s)
		return ended
	})
}

// startDelays contains the delays between trigger times and starts.
type startDelays []time.Duration

// scheduledStartDelays returns the sorted delays of the runs with cause [job.Scheduled].
func scheduledStartDelays(all []joblog.Entry) (d startDelays) {
	for _, e := range matchingRunStarts(all, func(e joblog.Entry) bool { return e.Cause == string(job.Scheduled) }) {
		d = append(d, e.At.Sub(e.TriggerTime))
	}
	slices.Sort(d)
	return d
}

func (d startDelays) String() string {
	if len(d) == 0 {
		return "none by the schedule"
	}
	at := func(percent int) time.Duration { return d[(len(d)-1)*percent/100].Round(time.Millisecond) }
	return fmt.Sprintf("after their time by %v (half), %v (99 %%), %v (all)", at(50), at(99), at(100))
}
