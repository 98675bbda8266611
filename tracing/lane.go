package tracing

import (
	"github.com/bluegreen-go/bluegreen/internal/report/lanecount"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// newLaneCounter returns the counter of a process in a lane, and nil for any other process.
func newLaneCounter(client *sdk.Client) *lanecount.Counter {
	if client.Identity().Lane == "" {
		return nil
	}
	return &lanecount.Counter{OnChange: client.Recheck}
}

// reportLaneCounts adds the counts to the reports of a process in a lane. Further calls do nothing.
func (p *processState) reportLaneCounts(client *sdk.Client) {
	if counter := p.counters.lane; counter != nil {
		p.laneSectionOnce.Do(func() { client.AddPart(lanecount.Section, sdk.SectionFunc(counter.Section)) })
	}
}

// countInLane counts a request that a process of a lane has handled. The caller holds t.mu.
func (t *Trail) countInLane(hasFailed bool) {
	if t.reportsFailure && t.counters.lane != nil {
		t.counters.lane.Count(hasFailed)
	}
}
