// Package lanecount counts the requests that a process of a lane handles. The command lane list shows the
// counts, because no gate watches a lane.
package lanecount

import (
	"strconv"
	"sync"
	"time"
)

// Section is the name of the section with the [Counts].
const Section = "lane"

// reportInterval is the least time between two reports that the counts cause.
const reportInterval = 10 * time.Second

// Counts has the calls, messages and runs of jobs that a process has handled since its start.
type Counts struct {
	Requests int64 `json:"requests"`
	Failures int64 `json:"failures"`
}

// report is the value of the section.
type report struct {
	Counts
	generation int
}

// ChangeKey makes new counts wait until the counter asks for a report.
func (r report) ChangeKey() string { return strconv.Itoa(r.generation) }

// Counter counts the requests of one process. Its methods may be called concurrently.
type Counter struct {
	// OnChange is called when the section is worth a report.
	OnChange func()

	mu          sync.Mutex
	report      report
	isScheduled bool
	reportedAt  time.Time
}

// Count counts a request that has ended.
func (c *Counter) Count(hasFailed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.report.Requests++
	if hasFailed {
		c.report.Failures++
	}
	if !c.isScheduled {
		c.isScheduled = true
		time.AfterFunc(time.Until(c.reportedAt.Add(reportInterval)), c.requestReport)
	}
}

func (c *Counter) requestReport() {
	c.mu.Lock()
	c.isScheduled, c.reportedAt = false, time.Now()
	c.report.generation++
	c.mu.Unlock()
	c.OnChange()
}

// Section returns the value of the section.
func (c *Counter) Section() any {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.report
}
