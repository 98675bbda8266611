package job

import (
	"fmt"
	"time"
)

// MisfirePolicy sets how a job handles missed runs. A run is missed if it could not start before
// the next trigger time: the shard was still running, the job was paused, or no process could
// reach the coordinator. Dropped runs are logged and counted in [Counts.Missed].
type MisfirePolicy uint8

// The policies. None of them starts a run later than [WithStartingDeadline] allows.
const (
	RunNewest  MisfirePolicy = iota // start the newest missed run once, and drop the others; the default
	RunAll                          // start each missed run, the oldest first
	SkipMissed                      // drop all missed runs, and those that cannot start within 15 s
)

const (
	// skipPolicyStartDeadline is how late a run may start with SkipMissed. When a process stops or is drained,
	// another one needs up to 12 s to start its shards.
	skipPolicyStartDeadline = 15 * time.Second
	// maxCountedMisses limits how many trigger times are counted for one start.
	maxCountedMisses = 10_000
)

// String returns the policy's name.
func (p MisfirePolicy) String() string {
	return [...]string{"run newest", "run all", "skip missed", "unknown"}[min(p, SkipMissed+1)]
}

// WithMisfirePolicy sets how the job handles missed runs. The default is [RunNewest].
func WithMisfirePolicy(p MisfirePolicy) Option {
	return option(func(cfg config) config {
		cfg.misfirePolicy = p
		if p == SkipMissed {
			cfg.shouldRunMisfires = false
		}
		return cfg
	})
}

// checkPolicy returns an error if the policy contradicts other options.
func (c config) checkPolicy() error {
	switch {
	case c.misfirePolicy > SkipMissed:
		return fmt.Errorf("unknown misfire policy %d: want job.RunNewest, job.RunAll or job.SkipMissed", c.misfirePolicy)
	case c.misfirePolicy == RunAll && !c.shouldRunMisfires:
		return fmt.Errorf("misfire policy %q conflicts with WithoutMisfire; remove one of the two options", c.misfirePolicy)
	case c.misfirePolicy == RunAll && !c.usesClaims:
		return fmt.Errorf("misfire policy %q conflicts with WithoutClaims, because missed runs are detected through claims; remove one of the two options", c.misfirePolicy)
	}
	return nil
}

// startDeadline returns how long after its trigger time a run may still start.
func (j *Job) startDeadline() time.Duration {
	switch {
	case !j.cfg.usesClaims: // without claims, a process cannot know whether the run was started
		return min(j.cfg.startingDeadline, lateThreshold)
	case j.cfg.misfirePolicy == SkipMissed:
		return min(j.cfg.startingDeadline, skipPolicyStartDeadline)
	}
	return j.cfg.startingDeadline
}

// nextTriggerToRun returns the trigger time for which to start a shard. This is the newest one. With
// [RunAll] it is the first one after the newest started run that can still start.
func (j *Job) nextTriggerToRun(started, newest time.Time) time.Time {
	if j.cfg.misfirePolicy != RunAll || !started.Before(newest) {
		return newest
	}
	earliest := j.cfg.now().Add(-j.startDeadline())
	if at := j.nextTriggerTime(laterTime(started, earliest.Add(-1))); !at.IsZero() && at.Before(newest) {
		return at
	}
	return newest
}

// nextTriggerTime returns the first trigger time after t, of the schedule or of a requested run.
func (j *Job) nextTriggerTime(t time.Time) time.Time {
	next := j.schedule.Next(t)
	if at := j.manualTrigger(); at.After(t) && (next.IsZero() || at.Before(next)) {
		return at
	}
	return next
}

// missedRuns contains the trigger times between two others for which a shard was not started.
type missedRuns struct {
	rangeStart, rangeEnd      time.Time
	count                     int64
	firstTrigger, lastTrigger time.Time
}

// findMissedRuns returns the trigger times between after and before, excluding both. It caches the
// result, because all shards ask for the same times after an outage.
func (j *Job) findMissedRuns(after, before time.Time) missedRuns {
	j.mu.Lock()
	m := j.cachedMissedRuns
	j.mu.Unlock()
	if m.rangeStart.Equal(after) && m.rangeEnd.Equal(before) {
		return m
	}
	m = missedRuns{rangeStart: after, rangeEnd: before}
	for at := j.nextTriggerTime(after); !at.IsZero() && at.Before(before) && m.count < maxCountedMisses; at = j.nextTriggerTime(at) {
		if m.count == 0 {
			m.firstTrigger = at
		}
		m.count++
		m.lastTrigger = at
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.cachedMissedRuns = m
	return m
}

// recordMissedRuns counts and logs the trigger times between after and before, excluding both, whose
// runs were dropped. It does nothing without claims, which would show the started runs.
func (j *Job) recordMissedRuns(it *shardState, after, before time.Time) {
	if !j.cfg.usesClaims || !after.Before(before) {
		return
	}
	m := j.findMissedRuns(after, before)
	if m.count == 0 {
		return
	}
	j.mu.Lock()
	j.counts.Missed += m.count
	j.mu.Unlock()
	j.log.Warn("bluegreen: dropped runs that could not start in time", "item", it.number, "runs", m.count,
		"first", m.firstTrigger, "last", m.lastTrigger, "policy", j.cfg.misfirePolicy.String())
}
