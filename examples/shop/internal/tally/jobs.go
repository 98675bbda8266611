package tally

import (
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// JobResults contains the results of the timed job.
type JobResults struct {
	RequiredRuns       int `json:"fires"`     // required runs: trigger times multiplied by shards; 0 if the run was interrupted
	StartedRuns        int `json:"starts"`    // runs that were started
	DuplicateRuns      int `json:"doubles"`   // overlapping runs, or second starts for a trigger time
	MissedRuns         int `json:"missed"`    // required runs that were not started
	RunsOnDrainedColor int `json:"onDrained"` // runs that a drained process has started
	StaleTokens        int `json:"oldTokens"` // tokens that were not greater than the previous one
}

// Job describes the timed job. Its trigger times are the multiples of Interval since 1970.
type Job struct {
	Name     string
	Service  string // the service that runs it
	Shards   int
	Interval time.Duration
}

// ShardRun records that a run of a shard has started or ended.
type ShardRun struct {
	joblog.Entry
	Tree *CallNode `json:"tree,omitempty"` // the processes that have served its calls; set at its end
	Err  string    `json:"err,omitempty"`  // set at its end
}

// jobLog is the log of the timed job.
type jobLog struct {
	Job
	entries              []joblog.Entry
	newestTriggerTime    time.Time         // newest trigger time that was started
	colorByShard         map[int]sdk.Color // by shard: colour of the process that has started it for newest
	checkStart, checkEnd time.Time         // trigger times between them are checked
}

// StartJobCheck starts the check of the job. From now on, every shard must run at each trigger time, and
// its calls must stay on one colour. Earlier runs may have failed, because the shop was still
// starting.
func (c *Collector) StartJobCheck(j Job) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.jobs.Job, c.jobs.checkStart = j, time.Now()
}

// HaveAllShardsStarted reports whether all shards have started for the newest trigger time. The demo repeats
// this call until it returns true, and then stops the shop. The last call also sets the end of the
// check. Later trigger times, at which the processes are stopping, are therefore not checked.
func (c *Collector) HaveAllShardsStarted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.jobs.checkEnd = time.Now()
	fires := c.jobs.triggerTimes()
	return len(fires) > 0 && fires[len(fires)-1].Equal(c.jobs.newestTriggerTime) && len(c.jobs.colorByShard) == c.jobs.Shards
}

// RecordShardRuns records the runs of a process. The calls of a run are checked like those of any other
// request.
func (c *Collector) RecordShardRuns(process string, color sdk.Color, runs []ShardRun) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range runs {
		r.Process, r.Color = process, color.String()
		c.jobs.add(r.Entry, color)
		if c.jobs.checkStart.IsZero() || r.TriggerTime.Before(c.jobs.checkStart) {
			continue
		}
		request := &Request{start: r.TriggerTime}
		if r.Err != "" {
			c.recordFailure(request, errors.New(r.Job+": "+r.Err))
		}
		if r.Tree == nil {
			continue
		}
		for channel, colors := range c.channels.Colors(r.Tree) {
			if c.mustBeSticky(channel, request) && HasBothColors(colors) {
				c.recordCrossing(request, r.Tree, channel)
			}
		}
	}
}

func (j *jobLog) add(e joblog.Entry, color sdk.Color) {
	j.entries = append(j.entries, e)
	if e.IsEnd || e.TriggerTime.Before(j.newestTriggerTime) {
		return
	}
	if e.TriggerTime.After(j.newestTriggerTime) {
		j.newestTriggerTime, j.colorByShard = e.TriggerTime, map[int]sdk.Color{}
	}
	j.colorByShard[e.Shard] = color
}

// triggerTimes returns the trigger times that are checked.
func (j *jobLog) triggerTimes() (all []time.Time) {
	every := int64(j.Interval / time.Second)
	if every == 0 {
		return nil
	}
	for at := (j.checkStart.Unix()/every + 1) * every; at <= j.checkEnd.Unix(); at += every {
		all = append(all, time.Unix(at, 0))
	}
	return all
}

// verify returns the totals and the descriptions of the problems. drained contains the periods in
// which no run may start.
func (j *jobLog) verify(drained []joblog.Span) (JobResults, []string) {
	v := joblog.Check(j.entries, joblog.Rules{
		TriggerTimes: map[string][]time.Time{j.Name: j.triggerTimes()}, ShardCounts: map[string]int{j.Name: j.Shards}, DrainedSpans: drained,
	})
	return JobResults{v.RequiredRuns, v.Starts, v.DuplicateRuns, v.MissedRuns, v.DrainedStarts, v.StaleTokens}, v.Problems
}
