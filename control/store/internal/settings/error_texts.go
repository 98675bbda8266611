package settings

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textNewerRevision = message.Declare("settings.newer-revision", "channel %s: revision %d by %s (%s) is newer than the expected revision %d: %w")
)
