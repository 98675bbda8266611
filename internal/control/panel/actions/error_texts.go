package actions

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textActivatedByHand = message.Declare("form.activated-by-hand", "channel %s: %w: the channel was activated without a plan; finish that release first")
	textAskForRole      = message.Declare("form.ask-for-role", "%w %q; ask the administrator of the panel for the role operator:%s")
	textBadColor        = message.Declare("form.bad-color", "%w: color %q (want blue or green)")
	textCannotDeploy    = message.Declare("form.cannot-deploy", "%s: %w: this panel cannot deploy the old code: %s; run \"bluegreen rollback %s\" where you run apply")
	textForeignService  = message.Declare("form.foreign-service", "%w %q, which has the service %s; leave the service out, or ask an operator of that channel to remove it there")
	textIllegalMove     = message.Declare("form.illegal-move", "channel %s: %s: %w at revision %d by %s (%s)")
	textNotGiven        = message.Declare("form.not-given", "%s: %w: this panel was not given the deployment of the stored plan; let an admin confirm it on the tab Commands, or run \"bluegreen rollback %s\" where you run apply")
	textOnlyAborts      = message.Declare("form.only-aborts", "this panel only shifts the traffic, because it cannot deploy the old code: %s; then run \"bluegreen rollback %s\" where you run apply")
	textOtherChannel    = message.Declare("form.other-channel", "plan: channel: %q is not the channel of this page (want %s)")
	textPageOutdated    = message.Declare("form.page-outdated", "channel %s: it is at revision %d, but the page showed revision %d: %w")
	textChannelDetail   = message.Declare("prefix.channel-detail", "channel %s: %w: %s")
	textChannelCause    = message.Declare("prefix.channel-cause", "channel %s: %w: %w")
)
