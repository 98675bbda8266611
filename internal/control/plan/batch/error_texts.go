package batch

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textNotSize  = message.Declare("value.not-size", "%q is not a number of processes (for example 3 or 25%%)")
	textNotSizes = message.Declare("value.not-sizes", "sizes: %w, or %s%v")
	textNoSize   = message.Declare("value.no-size", "sizes: %q has no size (for example 1,5,25%%, or %s)")
)
