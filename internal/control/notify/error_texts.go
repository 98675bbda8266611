package notify

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textVariableUnset  = message.Declare("obstacle.variable-unset", "the variable %s is not set")
	textVariableNotURL = message.Declare("obstacle.variable-not-url", "the variable %s is not an HTTP URL: give the whole URL, beginning with https://")
)
