package certificate

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// isFinishing reports whether the runs of a job continue after the deadline of an abort. Their process decides that.
func isFinishing(w sdk.Work) bool { return w.Kind == sdk.KindJob && w.State == wiretext.JobFinishing }

// FinishingJobBlockers returns the jobs of a withdrawn colour that finish their runs. They delay only a restart.
func FinishingJobBlockers(r *fleet.Roster, ch *sdk.Channel, color sdk.Color) []fleet.Blocker {
	return jobBlockers(r, ch, color, isFinishing)
}

// withoutFinishingRuns returns a copy of a report in which the runs that may finish have ended.
func withoutFinishingRuns(rep *sdk.Report, channel string, color sdk.Color) *sdk.Report {
	out := *rep
	out.Channels = slices.Clone(rep.Channels)
	for i := range out.Channels {
		c := &out.Channels[i]
		if c.Channel != channel {
			continue
		}
		c.Work = slices.Clone(c.Work)
		for j, w := range c.Work {
			if isFinishing(w) { // each run is also a request
				c.InFlight = c.InFlight.With(color, max(c.StrayInFlight.Of(color), c.InFlight.Of(color)-w.Running))
				c.Work[j].Running, c.Work[j].Pending = 0, 0
			}
		}
	}
	return &out
}
