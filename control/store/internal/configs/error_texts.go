package configs

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textCannotRead     = message.Declare("config.cannot-read", "cannot read document %s: %w")
	textCannotWrite    = message.Declare("config.cannot-write", "cannot write document %s: %w")
	textCopyNotDeleted = message.Declare("config.copy-not-deleted", "cannot delete the unused copy %s: %v")
	textHTTPPortUnread = message.Declare("config.http-port-unread", "cannot read %s through the HTTP port of Nacos, so a release may miss its beta and clear its description: %v")
	textNoDocuments    = message.Declare("config.no-documents", "the backend has no configuration documents")
	textOlderToken     = message.Declare("config.older-token", "document %s: another process has fencing token %d, but this runner has the older token %d: %w")
	textTextChanged    = message.Declare("config.text-changed", "document %s: %w: the database of Nacos has changed the text; write characters such as emoji as escapes")
	textWithBlockers   = message.Declare("config.with-blockers", "%w: %s")
)
