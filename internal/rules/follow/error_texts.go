package follow

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textGone          = message.Declare("report.gone.v2", "%w; keeping revision %d")
	textGotRevision   = message.Declare("report.got-revision.v2", "%w (got %d, using %d); publish it again with a higher revision")
	textStillRevision = message.Declare("report.still-revision.v2", "%w (still %d); publish it again with a higher revision")
)
