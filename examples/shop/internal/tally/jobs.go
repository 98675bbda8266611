package tally

import (
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Jobs contains the results of the timed job.
type Jobs struct {
	Fires     int `json:"fires"`     // required runs: trigger times multiplied by shards; 0 if the run was interrupted
	Starts    int `json:"starts"`    // runs that were started
	Doubles   int `json:"doubles"`   // overlapping runs, or second starts for a trigger time
	Missed    int `json:"missed"`    // required runs that were not started
	OnDrained int `json:"onDrained"` // runs that a drained process has started
	OldTokens int `json:"oldTokens"` // tokens that were not greater than the previous one
}

// Job describes the timed job. Its trigger times are the multiples of Every since 1970.
type Job struct {
	Name    string
	Service string // the service that runs it
	Items   int
	Every   time.Duration
}

// Run records that a run of a shard has started or ended.
type Run struct {
	joblog.Entry
	Tree *Node  `json:"tree,omitempty"` // the processes that have served its calls; set at its end
	Err  string `json:"err,omitempty"`  // set at its end
}

// jobs is the log of the timed job.
type jobs struct {
	Job
	log         []joblog.Entry
	newest      time.Time         // newest trigger time that was started
	begun       map[int]sdk.Color // by shard: colour of the process that has started it for newest
	from, until time.Time         // trigger times between them are checked
}

// Schedule starts the check of the job. From now on, every shard must run at each trigger time, and
// its calls must stay on one colour. Earlier runs may have failed, because the shop was still
// starting.
func (c *Collector) Schedule(j Job) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.jobs.Job, c.jobs.from = j, time.Now()
}

// Settled reports whether all shards have started for the newest trigger time. The demo repeats
// this call until it returns true, and then stops the shop. The last call also sets the end of the
// check. Later trigger times, at which the processes are stopping, are therefore not checked.
func (c *Collector) Settled() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.jobs.until = time.Now()
	fires := c.jobs.fires()
	return len(fires) > 0 && fires[len(fires)-1].Equal(c.jobs.newest) && len(c.jobs.begun) == c.jobs.Items
}

// Ran records the runs of a process. The calls of a run are checked like those of any other
// request.
func (c *Collector) Ran(process string, color sdk.Color, runs []Run) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range runs {
		r.Process, r.Color = process, color.String()
		c.jobs.add(r.Entry, color)
		if c.jobs.from.IsZero() || r.Fire.Before(c.jobs.from) {
			continue
		}
		request := &Request{start: r.Fire}
		if r.Err != "" {
			c.failed(request, errors.New(r.Job+": "+r.Err))
		}
		if r.Tree == nil {
			continue
		}
		for channel, colors := range c.channels.Colors(r.Tree) {
			if c.watches(channel, request) && Crossed(colors) {
				c.crossed(request, r.Tree, channel)
			}
		}
	}
}

func (j *jobs) add(e joblog.Entry, color sdk.Color) {
	j.log = append(j.log, e)
	if e.End || e.Fire.Before(j.newest) {
		return
	}
	if e.Fire.After(j.newest) {
		j.newest, j.begun = e.Fire, map[int]sdk.Color{}
	}
	j.begun[e.Item] = color
}

// fires returns the trigger times that are checked.
func (j *jobs) fires() (all []time.Time) {
	every := int64(j.Every / time.Second)
	if every == 0 {
		return nil
	}
	for at := (j.from.Unix()/every + 1) * every; at <= j.until.Unix(); at += every {
		all = append(all, time.Unix(at, 0))
	}
	return all
}

// verify returns the totals and the descriptions of the problems. drained contains the periods in
// which no run may start.
func (j *jobs) verify(drained []joblog.Span) (Jobs, []string) {
	v := joblog.Check(j.log, joblog.Rules{
		Fires: map[string][]time.Time{j.Name: j.fires()}, Items: map[string]int{j.Name: j.Items}, Drained: drained,
	})
	return Jobs{v.Fires, v.Starts, v.Doubles, v.Misses, v.Drained, v.Tokens}, v.Problems
}
