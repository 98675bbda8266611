package store

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxReportedTimeout limits the client timeout that a report can set, so that one reference cannot
// stall all releases, and an abort stays within DefaultAbortLimit.
const maxReportedTimeout = 20 * time.Second

// maxCallTransitTime returns how long a call can be on its way without being counted. Reports only raise
// the default, because HTTP clients and callers without the SDK report no timeout.
func (op *operation) maxCallTransitTime() time.Duration {
	if op.settings.IsTransitTimeSet {
		return op.settings.TransitTime
	}
	timeout := DefaultClientTimeout
	op.roster.WithLock(func(r *roster.Roster) {
		present, _ := r.PresentAndMissing()
		for _, m := range present {
			sections, _ := sdk.ReadSections[struct{ ClientTimeout time.Duration }](&m.Report, "rpc") // unreadable counts as none
			for _, s := range sections {
				timeout = max(timeout, s.ClientTimeout)
			}
		}
	})
	return min(timeout, maxReportedTimeout) + time.Second
}
