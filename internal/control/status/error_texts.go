package status

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textNotReadInTime  = message.Declare("view.not-read-in-time", "not read within the time limit of %s")
	textMissingButLost = message.Declare("view.missing-but-lost", "%w, but %w")
	textNoCaller       = message.Declare("view.no-caller", "no process of service %q sends reports%s")
	textListChannels   = message.Declare("obstacle.list-channels", `; "bluegreen channel list" shows all channels`)
	textWithHint       = message.Declare("view.with-hint", "%w%v")
	textNoRevision     = message.Declare("routing.no-revision", "%s (reports no revision; explained with the published revision %d)")
	textLostRevision   = message.Declare("routing.lost-revision", "%s (has revision %d, which is no longer in the history; explained with the published revision %d)")
	textOlderRevision  = message.Declare("routing.older-revision", "%s (has revision %d; the published revision is %d)")
	textFromSeed       = message.Declare("routing.from-seed", "decided as for a new request with seed %d")
	textFromRequest    = message.Declare("routing.from-request", "the trace context of the request")
)
