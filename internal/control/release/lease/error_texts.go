package lease

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textInRunners = message.Declare("lease.in-runners", "runners of %s: %w")
)
