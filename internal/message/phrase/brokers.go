package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// brokers matches the errors for reading the state of consumer groups.
var brokers = []message.Format{}

// subscriptions matches the problems of a subscription.
var subscriptions = []message.Format{
	message.Declare("subscription.in-group", "%s, group %s: %v"),
	message.Declare("subscription.in-process", "%s on %s [%s]: %v"),
	message.Declare("subscription.no-sdk", "member %+v runs without the SDK and would handle every message"),
	message.Declare("subscription.no-topic", "no such topic: %s; create it, or check its name and its brokers"),
	message.Declare("subscription.no-group", "the group does not exist on broker %+v"),
	message.Declare("subscription.no-offset", "no offset is committed for topic %s"),
	message.Declare("subscription.no-member-proxy", "no process consumes in this group; if the consumers use a proxy in cluster mode, set --name-server to its remoting port"),
	message.Declare("subscription.no-member-color", "no process consumes in this group: service %s has no %c process"),
	message.Declare("subscription.no-member", "no process consumes in this group"),
	message.Declare("subscription.behind", "the process has revision %d of the migration history and needs revision %d"),
	message.Declare("subscription.broker-down", "broker %s is unavailable and may have messages; if it will not return, add --gone-broker %s"),
	message.Declare("subscription.mode", "the consumer is in %+v mode, which needs a single group; run mq retire with --consumer-group %s"),
	message.Declare("subscription.of-service", "%s: %v"),
}
