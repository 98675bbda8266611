package aggregate

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A runner learns the offset of its clock only after it has read some reports.
func TestKeptHistoryFollowsANewClockOffset(t *testing.T) {
	const first = outcome.Slot(1000)
	kept := Histories{}
	read := func(slot outcome.Slot, offset time.Duration) []outcome.Interval {
		stream := outcome.Stream{Kind: outcome.Call, Color: 1, Intervals: []outcome.Interval{{From: slot, To: slot + 1, Ended: 1}}}
		text := outcome.History{CompleteUntil: (slot + 1).Time(), IsCut: true, Streams: []outcome.Stream{stream}}.Text()
		h, _ := kept.read(&counts.Process{Report: &sdk.Report{ClockOffset: offset}, HistoryText: text}, sdk.Blue, time.Now())
		return h.Streams[0].Intervals
	}
	read(first, 0)
	if got := read(first, time.Minute); got[0].From != first+SlotsPerMinute {
		t.Errorf("the same report: got %+v, want it a minute later", got)
	}
	if got := read(first+1, -time.Minute); len(got) != 2 || got[0].From != first-SlotsPerMinute || got[1].From != got[0].To {
		t.Errorf("the next report: got %+v, want both intervals a minute earlier", got)
	}
}
