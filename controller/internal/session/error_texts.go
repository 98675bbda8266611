package session

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textPodsMissing    = message.Declare("pods.missing.v2", "pods are missing")
	textNoTime         = message.Declare("pods.no-time.v2", "no time was left")
	textReleaseMissing = message.Declare("pods.release-missing.v2", "the channel or its release is missing in Nacos")
)
