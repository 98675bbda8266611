package main

import (
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// rateTracker computes calls per second from the counters of the processes, over about the last second.
// The zero value is ready to use.
type rateTracker struct {
	lastReadings map[*process]rateReading
}

type rateReading struct {
	takenAt        time.Time
	callCount      int64
	callsPerSecond float64
}

// rows returns the rows of the process table.
func (r *rateTracker) rows(procs []*process, now time.Time) []row {
	next := map[*process]rateReading{}
	var rows []row
	for _, s := range services {
		line := row{service: s.name, channel: s.channel, cells: map[sdk.Color][]cell{}}
		for _, p := range procs {
			if p.spec.Role != roleService || p.spec.Service != s.name {
				continue
			}
			last := r.measureRate(p, now)
			next[p] = last
			line.cells[p.color] = append(line.cells[p.color], cell{p.version, last.callsPerSecond, p.isReady()})
		}
		rows = append(rows, line)
	}
	r.lastReadings = next
	return rows
}

func (r *rateTracker) measureRate(p *process, now time.Time) rateReading {
	last, ok := r.lastReadings[p]
	n := p.callCount.Load()
	switch took := now.Sub(last.takenAt); {
	case !ok:
		return rateReading{now, n, 0}
	case took >= time.Second:
		return rateReading{now, n, float64(n-last.callCount) / took.Seconds()}
	}
	return last
}

// isReady reports whether the child has reported that it serves.
func (p *process) isReady() bool {
	select {
	case <-p.ready:
		return true
	default:
		return false
	}
}
