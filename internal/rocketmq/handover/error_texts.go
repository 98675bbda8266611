package handover

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textRulesUnread   = message.Declare("broker.rules", "failed to read the rules: %w")
	textReportsUnread = message.Declare("broker.reports", "failed to read the reports of the processes: %w")
)
