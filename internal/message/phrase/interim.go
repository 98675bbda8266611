package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// Difference returns the refusal or another text of a difference between the colours.
func Difference(text string) message.Message { return Problem(text) }
