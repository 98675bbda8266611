// Package skew converts the times that other hosts write to the local clock. A reader that sees a report or a
// heartbeat change between two reads knows by its own clock when it was written. A reader that reads once knows
// nothing about the other clock, and gets the times as they are.
package skew

import (
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// tolerance is the difference between two clocks that needs no correction. It covers the way of a report.
	tolerance = 4 * time.Second
	// evidenceLifetime is how long a change of a report says something about the clocks. Slow reports count as a
	// wrong clock only if all were slow for so long.
	evidenceLifetime = time.Minute
	// freshAge is the age up to which a report that was never seen to change supports the present offset.
	freshAge = 15 * time.Second
	// retention is how long a process without a report is remembered.
	retention = 10 * time.Minute
)

// Reports finds the offset of the local clock from the clocks of most processes. All processes get the same offset,
// because their counts are added up by time. The zero value has the offset 0. It is safe for concurrent use.
type Reports struct {
	mu        sync.Mutex
	offset    time.Duration       // a multiple of [outcome.SlotLength]
	processes map[string]*process // by boot ID

	hasSeenChange   bool
	firstImpression time.Duration // see [guessDifference]
}

// process is what the reads have shown of one process.
type process struct {
	seq       int64
	writtenAt time.Time // of the last report, by the clock of the process
	seenAt    time.Time // the start of the last read with that report
	changes   []change  // oldest first
}

// change has the limits of the offset that follow from one new report.
type change struct {
	seenAt      time.Time
	least, most time.Duration
}

// Convert learns from a read that began at a time and has just ended. It returns the reports with their
// [sdk.Report.ClockOffset], and does not change its argument.
func (r *Reports) Convert(readBegan time.Time, reports []sdk.Report) []sdk.Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, hasChange := time.Now(), false
	for i := range reports {
		hasChange = r.observe(&reports[i], readBegan, now) || hasChange
	}
	maps.DeleteFunc(r.processes, func(_ string, p *process) bool { return now.Sub(p.seenAt) > retention })
	if hasChange {
		r.hasSeenChange = true
		r.followMajority(now)
	} else if !r.hasSeenChange && len(reports) > 0 {
		r.firstImpression = guessDifference(reports, now)
	}
	if r.offset == 0 {
		return reports
	}
	reports = slices.Clone(reports)
	for i := range reports {
		reports[i].ClockOffset = r.offset
	}
	return reports
}

func (r *Reports) observe(report *sdk.Report, readBegan, now time.Time) (isChanged bool) {
	if report.At.IsZero() {
		return false
	}
	if r.processes == nil {
		r.processes = map[string]*process{}
	}
	p := r.processes[report.Identity.Boot]
	switch {
	case p == nil:
		p = &process{}
		r.processes[report.Identity.Boot] = p
	case report.Seq < p.seq: // a concurrent read was faster
		return false
	case !report.At.Equal(p.writtenAt):
		p.changes, isChanged = append(p.changes, change{now, p.seenAt.Sub(report.At), now.Sub(report.At)}), true
	}
	p.seq, p.writtenAt, p.seenAt = report.Seq, report.At, readBegan
	return isChanged
}

// followMajority changes the offset if most processes contradict it in the same direction.
func (r *Reports) followMajority(now time.Time) {
	var votes []time.Duration
	for _, p := range r.processes {
		if offset, isKnown := p.nearestOffset(r.offset, now); isKnown {
			votes = append(votes, offset)
		}
	}
	slices.Sort(votes)
	// The rounding prefers reports that look too new, because a report that looks too old does not count.
	const bias = time.Second
	switch lower, upper := votes[(len(votes)-1)/2], votes[len(votes)/2]; {
	case lower > r.offset+tolerance:
		r.offset = (lower + bias).Round(outcome.SlotLength)
	case upper < r.offset-tolerance:
		r.offset = (upper + bias).Round(outcome.SlotLength)
	}
}

// nearestOffset returns the offset that fits the reports of the process and is nearest to the present one. If the
// limits contradict each other, the upper one applies: a report can be late, but it cannot be early.
func (p *process) nearestOffset(present time.Duration, now time.Time) (offset time.Duration, isKnown bool) {
	p.changes = slices.DeleteFunc(p.changes, func(c change) bool { return now.Sub(c.seenAt) > evidenceLifetime })
	if len(p.changes) == 0 {
		age := now.Sub(p.writtenAt) - present
		return present, age >= -tolerance && age <= freshAge
	}
	least, most := present, time.Duration(math.MaxInt64)
	for _, c := range p.changes {
		least, most = max(least, c.least), min(most, c.most)
	}
	return min(least, most), true
}
