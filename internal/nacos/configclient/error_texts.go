package configclient

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textLargeAnswer  = message.Declare("nacos.large-answer", "the answer of Nacos has more than %d MiB")
	textErrorStatus  = message.Declare("nacos.status", "%s answers with status %v: %w")
	textWrongAddress = message.Declare("nacos.status-address", "%s answers with status %v; check the address of Nacos")
)
