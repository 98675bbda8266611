package recordstore

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textInRecordRevision = message.Declare("recordstore.in-record-revision", "release of %s: revision %d: %w")
)
