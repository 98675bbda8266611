package model

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors.
var (
	textChannelWarning = message.Declare("store.channel-warning", "%s: warning: %s")
	textForced         = message.Declare("store.forced", "%s: FORCED to stop waiting for %s at revision %d: %s")
	textPassed         = message.Declare("store.passed", "%s: %s at revision %d (%d processes, %s)")
	textRefused        = message.Declare("store.refused", "channel %s: %s")
	textRevoked        = message.Declare("store.revoked", "%s: ALARM: the drain certificate of %s is revoked: %s")
	textRevokedByWork  = message.Declare("store.revoked-by-work", "channel %s: %s: %w: %s")
	textWarning        = message.Declare("store.warning", "warning: %s")
)
