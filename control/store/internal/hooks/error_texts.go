package hooks

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textHookFailed      = message.Declare("hook.hook-failed", "the hook after revision %d failed; the revision stays published: %v")
	textPanic           = message.Declare("hook.panic", "panic: %v")
	textProxyDiffers    = message.Declare("hook.proxy-differs", "%w: %s set the proxy to %d:%d at revision %d, but revision %d has share %d:%d and state %s")
	textResultUnwritten = message.Declare("hook.result-unwritten", "the hook succeeded, but its result could not be stored in Nacos: %v")
)
