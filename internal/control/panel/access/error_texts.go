package access

import "github.com/bluegreen-go/bluegreen/internal/message"

var textFormTooLarge = message.Declare("obstacle.form-too-large", "the form is larger than the limit of %v")
