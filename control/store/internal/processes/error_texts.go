package processes

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors.
var (
	textIncompleteReports = message.Declare("processes.incomplete-reports", "the reports are incomplete: %s")
)
