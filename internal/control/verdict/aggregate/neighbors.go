package aggregate

import (
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// ReadNeighbors returns the fleet of a table from [counts.ReadNeighbors]. All its services count as outside the channel,
// because the colour of a process means nothing there. kept may be nil.
//
// No step waits for the report of a neighbour. So ReadNeighbors leaves out the reports from before the colour of the new
// code was opened: their counts are about other code.
func (f *Fleet) ReadNeighbors(table counts.Table, kept Histories) *Fleet {
	var fresh counts.Table
	for i := range table.Processes {
		if h, _ := table.Processes[i].History(); outcome.SlotOf(h.CompleteUntil) > f.openingSlots.Of(f.New) {
			fresh.Reports, fresh.Processes = append(fresh.Reports, table.Reports[i]), append(fresh.Processes, table.Processes[i])
		}
	}
	outside := *f.Channel
	outside.Services, outside.WorkRamp = nil, nil
	neighbors := Read(&outside, f.New, fresh, f.Now, kept)
	neighbors.openingSlots = f.openingSlots
	return neighbors
}
