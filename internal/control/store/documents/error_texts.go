package documents

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textRetry               = message.Declare("nacos.retry.v2", "%v: trying again: %v")
	textHistoryUncompressed = message.Declare("damage.history-uncompressed", "failed to compress the history of channel %s; no revision is lost: %v")
	textHistoryUnread       = message.Declare("damage.history-unread", "failed to read the history of channel %s: %w")
	textArchiveUnread       = message.Declare("damage.archive-unread", "failed to read the older history of channel %s: %w")
	textHistoryBeginAgain   = message.Declare("damage.history-begin-again.v2", "failed to read the history of channel %s: %w: %w; restore %s in the Nacos console, or delete it to begin a new history")
	textHistoryGiveUp       = message.Declare("damage.history-give-up.v2", "the history of channel %s is incomplete: %w: %w; restore an earlier version of %s in the Nacos console, or delete it to give up these revisions")
)
