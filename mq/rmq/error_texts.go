package rmq

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textNeedsNameServer = message.Declare("broker.needs-name-server", "RocketMQ needs a name server: %w")
	textNoBroker        = message.Declare("broker.none", "no broker is registered at the name server")
)
