package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// Difference returns the refusal or another text of a difference between the colours.
func Difference(text string) message.Message { return Problem(text) }

// OfError returns the text of an error with all codes that it has, or that [InError] finds.
func OfError(err error) message.Message { return InError(message.OfError(err)) }
