package precondition

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textCallsWouldFail      = message.Declare("precondition.calls-would-fail", "the channel has --when-empty fail, so calls to these services would fail: %s")
	textCannotTakeAll       = message.Declare("precondition.cannot-take-all", "%s cannot take all traffic: %s; start its processes first, or use --force")
	textOtherOperatorDrains = message.Declare("precondition.other-operator-drains", "operator %s has been draining %s since %s (revision %d, %s); wait until the drain ends, or use --force to send traffic to %s again")
)
