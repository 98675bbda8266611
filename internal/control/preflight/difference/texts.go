package difference

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of a [Difference].
var (
	textStillCalled         = message.Declare("difference.still-called", "service %s still refers to %s; first release a version of %s without this reference")
	textSharedGroup         = message.Declare("difference.shared-group", `both colours share this consumer group, so messages would be lost; run "bluegreen mq prepare %s" and "bluegreen mq commit %s", or use a new consumer group for the new messages`)
	textDropped             = message.Declare("difference.dropped", "only the replaced release had it, and the new code of %s refers to it; take %s out of the release too, or keep %s in it")
	textDroppedMethod       = message.Declare("difference.dropped-method", "only the replaced release had it; %s may call it")
	textInGroup             = message.Declare("difference.in-group", "%s in group %s")
	textChangedSubscription = message.Declare("difference.changed-subscription", "%s: changed subscription %v from (%s) to (%s)")
	textRemovedService      = message.Declare("difference.removed-service", "%s: removed service %s")
	textRemovedInterface    = message.Declare("difference.removed-interface", "%s: removed interface %s")
	textAddedSubscription   = message.Declare("difference.added-subscription", "%s: added subscription %v")
	textSelector            = message.Declare("difference.selector", "%s in group %s (%s)")
	textWithRefusal         = message.Declare("setup.with-refusal", "%s: %s")
)

// changeTexts has the differences that a step can refuse, by change and kind. The arguments are the service and the name.
var changeTexts = map[[2]string]message.Format{
	{changeRemoved, "service"}: textRemovedService, {changeRemoved, "interface"}: textRemovedInterface,
	{changeAdded, "subscription"}: textAddedSubscription,
}
