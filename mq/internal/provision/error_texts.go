package provision

import "github.com/bluegreen-go/bluegreen/internal/message"

var textGroupOnBroker = message.Declare("broker.no-group-there", "%w: %s on broker %s")
