package fleet

import (
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ReportedReasons returns the reasons that a process reports for not having converged. It adds the codes that an SDK up
// to 0.10.0 does not send. An unknown text has no code, and so stays English.
func ReportedReasons(c *sdk.ChannelReport) []sdk.Blocker {
	reasons := make([]sdk.Blocker, len(c.Blind))
	for i, reason := range c.Blind {
		reasons[i] = reader.Blocker(reason)
	}
	return reasons
}
