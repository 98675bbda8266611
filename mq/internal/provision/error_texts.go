package provision

import "github.com/bluegreen-go/bluegreen/internal/message"

var textGroupOnBroker = message.Declare("broker.no-group-there.v2", "%w: %s on broker %s")
