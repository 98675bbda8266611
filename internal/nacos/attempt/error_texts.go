package attempt

import "github.com/bluegreen-go/bluegreen/internal/message"

var textPanic = message.Declare("nacos.panic", "the Nacos client panicked: %v")
