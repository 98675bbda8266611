package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// rules matches the errors for the document of a channel, the index or a list.
var rules = []message.Format{
	message.AboutList,
}

// damage matches the errors for other stored documents: the history, the roster, the migration history and those of jobs.
var damage = []message.Format{}
