package session

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textPodsMissing    = message.Declare("pods.missing", "pods are missing")
	textNoTime         = message.Declare("pods.no-time", "no time was left")
	textReleaseMissing = message.Declare("pods.release-missing", "the channel or its release is missing in Nacos")
)
