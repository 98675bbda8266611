package skew

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// largeDifference is the difference of the clocks that one read can tell from a late report.
const largeDifference = 15 * time.Second

// Difference returns how far the local clock seems to be ahead of the clocks of the processes; a negative value is
// behind. It returns 0 unless the difference is large. Without an offset from changes, it judges the last read.
func (r *Reports) Difference() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.offset.Abs() >= largeDifference:
		return r.offset
	case r.hasSeenChange:
		return 0
	}
	return r.firstImpression.Round(time.Second)
}

// guessDifference returns a large difference that the reports of one read show, or 0. Most reports come from the
// future if the local clock is behind. If it is ahead, the reports of all busy processes are overdue.
func guessDifference(reports []sdk.Report, now time.Time) time.Duration {
	var ages []time.Duration
	for i := range reports {
		if at := reports[i].At; !at.IsZero() {
			ages = append(ages, now.Sub(at))
		}
	}
	if slices.Sort(ages); len(ages) == 0 {
		return 0
	}
	if median := ages[len(ages)/2]; median <= -largeDifference {
		return median
	}
	if newest := ages[0]; newest >= largeDifference && slices.ContainsFunc(reports, func(r sdk.Report) bool { return isOverdue(&r, newest) }) {
		return newest
	}
	return 0
}

// isOverdue reports whether a report shows a process with requests, which reports again long before an age.
func isOverdue(r *sdk.Report, age time.Duration) bool {
	return slices.ContainsFunc(r.Channels, func(c sdk.ChannelReport) bool {
		if c.Load.Started.Blue+c.Load.Started.Green == 0 {
			return false
		}
		h, err := outcome.Parse(c.Outcomes)
		return err == nil && age >= h.MaxReportInterval+largeDifference
	})
}
