package job

import (
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A shard must start its run for a trigger time after it has had a chance to do so. A chance is a
// period of that length, before the next trigger time, in which
//
//   - a process could reach the coordinator, and its colour was at stage full,
//   - the job was not on hold, and the shard was not running,
//   - the member list contained no disconnected or dead process, because such a process
//     is still assigned shards,
//   - the shard had no unreadable claim, and no claim of a process that was lost while it
//     had the shard, unless that claim could already be taken over.
//
// Some runs may be missing, because no process can know whether they were started: those that a
// lost process had claimed, and those that were due while the claim could not be read. If the
// agreement was deleted, runs may also be missing from before the processes wrote a new one.
const (
	startTolerance = 30 * time.Second
	takeoverTime   = claimExpiry + 20*time.Second
	maxClockSkew   = 5 * time.Second // maximum deviation of a clock
)

// period is a time range in which a condition was true. If it has no end, the condition is still true.
type period struct{ start, end time.Time }

// periods are sorted by time.
type periods []period

// set records whether the condition is true from now on.
func (s *periods) set(on bool) { s.setAt(time.Now(), on) }

// setAt records whether the condition is true from the time at on.
func (s *periods) setAt(at time.Time, on bool) {
	n := len(*s)
	switch open := n > 0 && (*s)[n-1].end.IsZero(); {
	case on && !open:
		*s = append(*s, period{start: at})
	case !on && open:
		(*s)[n-1].end = at
	}
}

// overlaps reports whether the condition was true at any time between from and to.
func (s periods) overlaps(from, to time.Time) bool {
	return slices.ContainsFunc(s, func(x period) bool { return !x.start.After(to) && (x.end.IsZero() || x.end.After(from)) })
}

// covers reports whether the condition was true all the time between from and to.
func (s periods) covers(from, to time.Time) bool {
	return slices.ContainsFunc(s, func(x period) bool { return !x.start.After(from) && (x.end.IsZero() || x.end.After(to)) })
}

// observedProcess is the state of a process as the test sees it from outside.
type observedProcess struct {
	color               sdk.Color // neutral if the process is in the lane
	unlistedPeriods     periods   // connected, but not on the member list
	healthyPeriods      periods   // could reach the coordinator and was not stopping
	disconnectedPeriods periods   // disconnected or dead
	staleMemberPeriods  periods   // lost, but still on the member list
}

// chaosRecord are the events and settings by which verify evaluates a log.
type chaosRecord struct {
	triggerInterval    time.Duration // time between two trigger times of the schedule
	hasFailover        bool          // a run whose process was lost is repeated
	hasReliableNetwork bool          // the network has no other faults than disconnections
	fullStagePeriods   map[sdk.Color]*periods
	observedProcesses  map[string]*observedProcess // by process
	deathTimes         map[string]time.Time
	triggerTimes       []time.Time // trigger times of the schedule and of requested runs, sorted
	laneRequests       []time.Time // runs that were requested in the lane, sorted
	reassignments      []time.Time // when shards may have moved to other processes

	pausedPeriods         periods
	agreementRewriteTimes []time.Time // when a deleted agreement was written again
}

// verify checks a log. It treats each shard as a separate job, because the shards do not all have to
// start for the same trigger times.
func (f *chaosRecord) verify(entries []joblog.Entry, agreed []documentVersion, claims [][]documentVersion, rules joblog.Rules) joblog.Verdict {
	for i, v := range agreed {
		a, err := ParseAgreement(v.text)
		f.pausedPeriods.setAt(v.writtenAt, err == nil && a != nil && a.Hold != nil)
		if i == 0 {
			continue
		}
		if was, _ := ParseAgreement(agreed[i-1].text); !was.coversBaseline() {
			f.agreementRewriteTimes = append(f.agreementRewriteTimes, v.writtenAt)
		}
	}
	items := make([][]joblog.Entry, len(claims))
	for i, e := range entries {
		if f.hasFailover && !e.IsEnd && e.Cause == string(Failover) && f.wasOwnerLost(e, items[e.Shard]) {
			entries[i].TriggerTime = e.TriggerTime.Add(time.Duration(i)) // make the trigger time differ from that of the first run
		}
		items[e.Shard] = append(items[e.Shard], e)
		entries[i].Job, entries[i].Shard = fmt.Sprintf("%s.%d", e.Job, e.Shard), 0
	}
	rules.TriggerTimes, rules.ShardCounts = map[string][]time.Time{}, map[string]int{}
	var late, stopped []string
	for i, runs := range items {
		job := fmt.Sprintf("settle.%d", i)
		rules.ShardCounts[job] = 1
		busy, gone := f.orphanedClaimPeriods(claims[i])
		for _, e := range runs {
			if e.IsEnd {
				continue
			}
			end := f.findEndEntry(e, runs)
			busy = append(busy, period{e.At, end.At})
			if f.hasReliableNetwork && end.WasCanceled && f.observedProcesses[e.Process].healthyPeriods.covers(e.At, end.At) && !slices.ContainsFunc(claims[i], isUnreadable) {
				stopped = append(stopped, fmt.Sprintf("%s: %s had to stop at %s, and nothing was wrong with it", job, e.Process, formatTime(end.At)))
			}
		}
		owe := func(fire, next time.Time, able func(from, to time.Time) bool) {
			by, ok := f.startDeadline(fire, next, busy, able)
			if !ok || gone[fire.UnixNano()] {
				return
			}
			rules.TriggerTimes[job] = append(rules.TriggerTimes[job], fire)
			if slices.ContainsFunc(runs, func(e joblog.Entry) bool { return !e.IsEnd && e.TriggerTime.Equal(fire) && e.At.After(by) }) {
				late = append(late, fmt.Sprintf("%s: the fire of %s was not begun by %s", job, formatTime(fire), formatTime(by)))
			}
		}
		for n, fire := range f.triggerTimes[:len(f.triggerTimes)-1] {
			owe(fire, f.triggerTimes[n+1], f.couldRun)
		}
		for n, fire := range f.laneRequests {
			next := fire.Add(DefaultStartingDeadline - maxClockSkew)
			if n+1 < len(f.laneRequests) && f.laneRequests[n+1].Before(next) {
				next = f.laneRequests[n+1]
			}
			owe(fire, next, f.couldRunInLane)
		}
	}
	v := joblog.Check(entries, rules)
	for _, e := range entries {
		if !e.IsEnd && e.Lane != "" && e.ProcessLane == "" && f.laneHadProcess(e.At.Add(-startTolerance), e.At) {
			v.BaselineRunsInLane++
			late = append(late, fmt.Sprintf("%s: %s began at %s what was for the lane, and that had somebody", e.Job, e.Process, formatTime(e.At)))
		}
	}
	v.MissedRuns += len(late)
	v.Problems = slices.Concat(v.Problems, late, stopped)
	return v
}

// wasOwnerLost reports whether the process that started the run before was lost since.
func (f *chaosRecord) wasOwnerLost(again joblog.Entry, before []joblog.Entry) bool {
	for _, e := range slices.Backward(before) {
		if !e.IsEnd && e.TriggerTime.Equal(again.TriggerTime) {
			return f.observedProcesses[e.Process].disconnectedPeriods.overlaps(e.At, again.At)
		}
	}
	return true // it was lost before it called the function
}

// findEndEntry returns the entry for the end of a run.
func (f *chaosRecord) findEndEntry(start joblog.Entry, runs []joblog.Entry) joblog.Entry {
	for _, e := range runs {
		if e.IsEnd && e.Token == start.Token {
			return e
		}
	}
	return joblog.Entry{At: f.deathTimes[start.Process]}
}

// startDeadline returns the time by which a run must have started. ok is false if the run may be missing.
func (f *chaosRecord) startDeadline(fire, next time.Time, busy periods, able func(from, to time.Time) bool) (by time.Time, ok bool) {
	if slices.ContainsFunc(f.agreementRewriteTimes, func(at time.Time) bool { return !fire.After(at.Add(maxClockSkew)) && at.Before(next.Add(maxClockSkew)) }) {
		return by, false
	}
	for from := fire; !from.Add(startTolerance + maxClockSkew).After(next); from = from.Add(time.Second) {
		if by = from.Add(startTolerance); !busy.overlaps(from, by) && !f.pausedPeriods.overlaps(from, by) && able(from, by) {
			return by, true
		}
	}
	return by, false
}

// couldRun reports whether any process could have run a shard during the whole period.
func (f *chaosRecord) couldRun(from, to time.Time) (someone bool) {
	for _, p := range f.observedProcesses {
		if p.color == sdk.Neutral {
			continue
		}
		if p.staleMemberPeriods.overlaps(from, to) {
			return false
		}
		someone = someone || p.healthyPeriods.covers(from, to) && f.fullStagePeriods[p.color].covers(from, to)
	}
	return someone
}

// couldRunInLane is like couldRun for a run in the lane. If the lane has no process, the baseline must be
// able to run it.
func (f *chaosRecord) couldRunInLane(from, to time.Time) bool {
	someone, nobody := false, true
	for _, p := range f.observedProcesses {
		if p.color != sdk.Neutral {
			continue
		}
		if p.staleMemberPeriods.overlaps(from, to) {
			return false
		}
		someone = someone || p.healthyPeriods.covers(from, to)
		nobody = nobody && !p.healthyPeriods.overlaps(from, to)
	}
	return someone || nobody && f.couldRun(from, to)
}

// laneHadProcess reports whether the lane had a process that was listed and connected during the whole
// period.
func (f *chaosRecord) laneHadProcess(from, to time.Time) bool {
	for _, p := range f.observedProcesses {
		if p.color == sdk.Neutral && p.healthyPeriods.covers(from, to) && !p.unlistedPeriods.overlaps(from, to) {
			return true
		}
	}
	return false
}

func isUnreadable(v documentVersion) bool {
	_, err := parseClaim(v.text)
	return err != nil
}

// orphanedClaimPeriods returns the periods in which a lost or unknown process had claimed the shard, and the
// trigger times that may be missing as a result.
func (f *chaosRecord) orphanedClaimPeriods(claims []documentVersion) (busy periods, gone map[int64]bool) {
	gone = map[int64]bool{}
	for i, v := range claims {
		until := time.Now()
		if i+1 < len(claims) {
			until = claims[i+1].writtenAt
		}
		c, _ := parseClaim(v.text)
		if c.By == unknownOwner {
			gone[c.Fire.UnixNano()], gone[c.InLane.UnixNano()] = true, true
		}
		p, lost := f.observedProcesses[c.By], v.writtenAt
		switch {
		case isUnreadable(v):
		case c.Running && p.disconnectedPeriods.overlaps(v.writtenAt, until):
			gone[c.lastTrigger(c.Lane).UnixNano()] = true
			lost = laterTime(lost, p.disconnectedPeriods[slices.IndexFunc(p.disconnectedPeriods, func(s period) bool { return s.end.IsZero() || s.end.After(v.writtenAt) })].start)
		default:
			continue
		}
		// The loss is detected at the next trigger time.
		if last := f.stableOwnerTime(lost).Add(f.triggerInterval + takeoverTime); last.Before(until) {
			until = last
		}
		busy = append(busy, period{v.writtenAt, until})
	}
	return busy, gone
}

// stableOwnerTime returns the time from which the shard has stayed on the same process for long enough.
func (f *chaosRecord) stableOwnerTime(from time.Time) time.Time {
	for _, at := range f.reassignments {
		if at.After(from) && at.Sub(from) < f.triggerInterval+takeoverTime {
			from = at
		}
	}
	return from
}
