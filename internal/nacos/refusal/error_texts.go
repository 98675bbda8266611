package refusal

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textOnlyCode     = message.Declare("nacos.code", "the server has answered with code %d")
	textThrottled    = message.Declare("nacos.throttled", "Nacos throttles requests: %v")
	textNoPermission = message.Declare("nacos.permission", "the Nacos user lacks a permission: %v")
	textUnexplained  = message.Declare("nacos.unexplained", "refused by Nacos without a reason; check its rate limits and the permissions of the Nacos user")
)
