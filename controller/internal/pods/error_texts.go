package pods

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textNodeUnreachable = message.Declare("pods.node-unreachable", "node %s is unreachable, so the pod may still be running")
	textStarting        = message.Declare("pods.starting", "starting")
	textNotReady        = message.Declare("pods.not-ready", "running, but not ready")
	textContainer       = message.Declare("pods.container", "container %s: %v")
	textExited          = message.Declare("pods.exited", "container %s has exited: %v")
)
