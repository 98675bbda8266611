package backup

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textLostRevision          = message.Declare("backup.lost-revision", "%w: %s; %s")
	textChannelLost           = message.Declare("backup.channel-lost", "channel %s: %w: processes still follow this channel; %s")
	textInvalidWithoutHistory = message.Declare("backup.invalid-without-history", "channel %s: the document is invalid, and there is no history to restore it from: %w")
	textMissingWithoutHistory = message.Declare("backup.missing-without-history", "channel %s: %w, and there is no history from which to restore it")
	textWouldDisable          = message.Declare("backup.would-disable", "the stored revision %d would disable colour %s, which serves traffic in the newer revision %d by %s; restore the newer revision, or use --force")
)
