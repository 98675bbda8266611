package jobs_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/job"
)

// starts returns the starts of all matching runs.
func starts(all []joblog.Entry, match func(joblog.Entry) bool) (found []joblog.Entry) {
	for _, e := range all {
		if !e.End && match(e) {
			found = append(found, e)
		}
	}
	return found
}

// by returns a function that matches the entries of a process.
func by(process string) func(joblog.Entry) bool {
	return func(e joblog.Entry) bool { return e.Process == process }
}

func anybody(joblog.Entry) bool { return true }

// endOf returns the end of a run, if the log contains it.
func endOf(all []joblog.Entry, start joblog.Entry) (joblog.Entry, bool) {
	i := slices.IndexFunc(all, func(e joblog.Entry) bool { return e.End && e.Item == start.Item && e.Token == start.Token })
	if i < 0 {
		return joblog.Entry{}, false
	}
	return all[i], true
}

// running returns the matching runs that have started and not ended.
func running(all []joblog.Entry, match func(joblog.Entry) bool) []joblog.Entry {
	return slices.DeleteFunc(starts(all, match), func(s joblog.Entry) bool {
		_, ended := endOf(all, s)
		return ended
	})
}

// delays contains the delays between trigger times and starts.
type delays []time.Duration

// lateness returns the sorted delays of the runs with cause [job.Scheduled].
func lateness(all []joblog.Entry) (d delays) {
	for _, e := range starts(all, func(e joblog.Entry) bool { return e.Cause == string(job.Scheduled) }) {
		d = append(d, e.At.Sub(e.Fire))
	}
	slices.Sort(d)
	return d
}

func (d delays) String() string {
	if len(d) == 0 {
		return "none by the schedule"
	}
	at := func(percent int) time.Duration { return d[(len(d)-1)*percent/100].Round(time.Millisecond) }
	return fmt.Sprintf("after their time by %v (half), %v (99 %%), %v (all)", at(50), at(99), at(100))
}
