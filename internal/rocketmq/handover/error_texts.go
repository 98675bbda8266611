package handover

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textRulesUnread   = message.Declare("broker.rules", "failed to read the rules: %w")
	textReportsUnread = message.Declare("broker.reports", "failed to read the reports of the processes: %w")
	textInProcess     = message.Declare("subscription.in-process.v2", "%v on %s [%s]")
	textInGroup       = message.Declare("subscription.in-group.v2", "%v, group %s")
	textNoSDK         = message.Declare("subscription.no-sdk", "member %s runs without the SDK and would handle every message")
	textNoTopic       = message.Declare("subscription.no-topic", "no such topic: %s; create it, or check its name and its brokers")
	textNoGroup       = message.Declare("subscription.no-group", "the group does not exist on broker %s")
	textNoOffset      = message.Declare("subscription.no-offset", "no offset is committed for topic %s")
	textNoMember      = message.Declare("subscription.no-member", "no process consumes in this group")
	textNoMemberProxy = message.Declare("subscription.no-member-proxy", "no process consumes in this group; if the consumers use a proxy in cluster mode, set --name-server to its remoting port")
	textNoMemberColor = message.Declare("subscription.no-member-color", "no process consumes in this group: service %s has no %v process")
	textBehind        = message.Declare("subscription.behind", "the process has revision %d of the migration history and needs revision %d")
	textBrokerDown    = message.Declare("subscription.broker-down", "broker %s is unavailable and may have messages; if it will not return, add --gone-broker %s")
	textMode          = message.Declare("subscription.mode", "the consumer is in %s mode, which needs a single group; run mq retire with --consumer-group %s")
)
