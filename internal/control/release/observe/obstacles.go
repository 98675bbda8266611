package observe

import "github.com/bluegreen-go/bluegreen/internal/message"

// Reasons why a service cannot join a channel.
var (
	obstacleOtherChannel = message.Declare("obstacle.other-channel", "service %s belongs to channel %s; release it there, or list it in add too")
	obstacleStranger     = message.Declare("obstacle.stranger", "service %s is not in channel %s, and has no blue or green process%v; list a new service in add too")
)
