package reader

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts that 0.9.0 has stored, and that no source writes any more.
var _ = []message.Format{
	message.Declare("difference.old-consumers", "the consumers have an older SDK and would never leave the group; first release the current SDK with the same consumer groups on both colours"),
	message.Declare("difference.added-group", "%s: added group %s"),
	message.Declare("difference.removed-group", "%s: removed group %s"),
}
