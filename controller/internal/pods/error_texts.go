package pods

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textNodeUnreachable = message.Declare("pods.node-unreachable.v2", "node %s is unreachable, so the pod may still be running")
	textStarting        = message.Declare("pods.starting", "starting")
	textNotReady        = message.Declare("pods.not-ready.v2", "running, but not ready")
	textContainer       = message.Declare("pods.container", "container %s: %v")
	textExited          = message.Declare("pods.exited", "container %s has exited: %v")
)
