package promquery

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textErrorStatus = message.Declare("query.status", "the server answers with status %d")
	textNotResult   = message.Declare("query.not-result", "the answer is not the result of a query; check the address of Prometheus")
	textNullSample  = message.Declare("query.null", "a sample is null")
	textUnparsed    = message.Declare("query.unparsed", "failed to parse the result of the query: %w")
)
