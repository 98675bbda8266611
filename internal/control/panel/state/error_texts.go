package state

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textAlreadyEnded = message.Declare("operation.already-ended", "stop: %w: the operation has already ended")
	textStoppedBy    = message.Declare("operation.stopped-by", "%w by %s")
)
