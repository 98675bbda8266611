package naming

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textBatchAbility      = message.Declare("nacos.batch", "batch registration (added in 2.1.1), which process reports and jobs need")
	textRequestAbility    = message.Declare("nacos.request", "the request %s")
	textAddressServer     = message.Declare("nacos.address-server", "nacos: address server %s: %w")
	textInstancesUnlisted = message.Declare("nacos.instances", "failed to list instances of service %s: %w")
	textServicesUnlisted  = message.Declare("nacos.group-services", "failed to list services of group %s: %w")
	textSubscribeFailed   = message.Declare("nacos.subscribe", "failed to subscribe to service %s: %w")
	textLacksAbility      = message.Declare("nacos.lacks", "this Nacos lacks %v; upgrade to Nacos 2.2.3 or later: %w")
	textWrongAnswer       = message.Declare("nacos.wrong-answer", "the server has answered %s with %s")
)
