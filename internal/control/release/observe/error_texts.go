package observe

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textInVersions         = message.Declare("observe.in-versions", "plan: deploy.versions: %w: %s")
	textOldCodeUnknown     = message.Declare("observe.old-code-unknown", "release of %s: it is unknown whether the old code still runs: %s")
	textVersionsUnreadable = message.Declare("observe.versions-unreadable", "channel %s: the versions of its services cannot be read: %w")
)
