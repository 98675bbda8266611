package status

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textMissingButLost = message.Declare("view.missing-but-lost", "%w, but %w")
	textNoCaller       = message.Declare("view.no-caller", "no process of service %q sends reports%s")
	textListChannels   = message.Declare("obstacle.list-channels", `; "bluegreen channel list" shows all channels`)
	textWithHint       = message.Declare("view.with-hint", "%w%v")
)
