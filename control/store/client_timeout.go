package store

import (
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxReportedTimeout limits the client timeout that a report can set, so that one reference cannot
// stall all releases, and an abort stays within [DefaultAbortLimit].
const maxReportedTimeout = 20 * time.Second

// settleTime returns how long a call can be on its way without being counted. Reports only raise
// the default, because HTTP clients and callers without the SDK report no timeout.
func (r *operation) settleTime() time.Duration {
	if r.cfg.settleFixed {
		return r.cfg.settleTime
	}
	timeout := DefaultClientTimeout
	r.roster.With(func(ro *roster.Roster) {
		present, _ := ro.Present()
		for _, m := range present {
			sections, _ := sdk.ReadSections[struct{ ClientTimeout time.Duration }](&m.Report, "rpc") // unreadable counts as none
			for _, s := range sections {
				timeout = max(timeout, s.ClientTimeout)
			}
		}
	})
	return min(timeout, maxReportedTimeout) + time.Second
}
