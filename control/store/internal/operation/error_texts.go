package operation

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textForeignReportsUnreadable = message.Declare("operation.foreign-reports-unreadable", "the reports of %s are unreadable; these services belong to other channels, so the release does not wait for them")
	textOlderToken               = message.Declare("operation.older-token", "channel %s: revision %d by %s has fencing token %d, but this runner has the older token %d: %w")
	textReplaced                 = message.Declare("operation.replaced", "the document was replaced: %w")
	textReplacedBy               = message.Declare("operation.replaced-by", "the document was replaced by %s at revision %d (%s): %w")
)
