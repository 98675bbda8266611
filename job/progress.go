package job

import (
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// activeRun is a run of a shard in this process. The zero value means that there is none.
type activeRun struct {
	startedAt time.Time
	nextDueAt time.Time // the trigger time that it blocks if it lasts so long; zero: there is none
}

// trackRun records an active run until end is called. It requests a report if the next run becomes overdue.
func (j *Job) trackRun(it *shardState) (end func()) {
	run, now := activeRun{startedAt: time.Now()}, j.cfg.now()
	stopTimer := func() bool { return true }
	if next := j.schedule.Next(now); !next.IsZero() {
		run.nextDueAt = run.startedAt.Add(next.Sub(now))
		stopTimer = time.AfterFunc(next.Sub(now)+inventory.JobOverdueAfter, j.gate.client.Recheck).Stop
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	it.activeRun = run
	return func() {
		j.mu.Lock()
		it.activeRun, j.longestRun = activeRun{}, max(j.longestRun, time.Since(run.startedAt), time.Second)
		j.mu.Unlock()
		if wasOverdue := !stopTimer(); wasOverdue {
			j.gate.client.Recheck()
		}
	}
}

// progressSection returns the [inventory.JobProgress], or nil if there is no release or nothing to report.
func (j *Job) progressSection() any {
	ch := j.gate.releaseChannel()
	if ch == nil {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	p, longest := inventory.JobProgress{Job: j.name, NextAt: j.firstRunAtFullLoad(ch)}, j.longestRun
	for _, it := range j.shards {
		run := it.activeRun
		if run.nextDueAt.IsZero() {
			continue
		}
		longest = max(longest, time.Since(run.startedAt))
		if time.Since(run.nextDueAt) >= inventory.JobOverdueAfter && (p.DueAt == 0 || run.nextDueAt.Unix() < p.DueAt) {
			p.DueAt, p.RunningSince = run.nextDueAt.Unix(), run.startedAt.Unix()
		}
	}
	if p.DueAt == 0 && errors.Is(j.coordinatorErr.err, sdk.ErrPermanent) {
		p.DueAt = max(0, j.schedule.Next(j.coordinatorErr.firstSeenAt).Unix())
	}
	if isHeld := j.agreement != nil && j.agreement.Hold != nil; isHeld {
		p.DueAt, p.RunningSince, p.NextAt = 0, 0, 0
	}
	if p.LongestRun = int64((longest + time.Second - 1) / time.Second); p == (inventory.JobProgress{Job: j.name}) {
		return nil
	}
	return p
}

// firstRunAtFullLoad returns [inventory.JobProgress.NextAt]. The caller holds j.mu.
func (j *Job) firstRunAtFullLoad(ch *sdk.Channel) int64 {
	if oldCode := j.localMember.Color.Other(); ch.Release.Stable != oldCode || ch.Share.Of(oldCode) > 0 {
		return 0
	}
	first := j.schedule.Next(ch.Publish.At)
	for _, it := range j.shards {
		if began := it.activeRun.startedAt; !began.IsZero() && (first.IsZero() || began.Before(first)) {
			first = began
		}
	}
	return max(0, first.Unix())
}
