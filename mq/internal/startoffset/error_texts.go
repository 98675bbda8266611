package startoffset

import "github.com/bluegreen-go/bluegreen/internal/message"

var textAboutQueue = message.Declare("broker.queue", "queue %d of topic %s on broker %s: %w")
