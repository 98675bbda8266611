package job

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textAboutJob         = message.Declare("damage.job", "service %s, job %s: %w")
	textAgreementVersion = message.Declare("damage.agreement-version", "%w: apiVersion %q: %w")
	textAgreementShards  = message.Declare("damage.agreement-shards.v2", "%w: invalid number of shards (%d) or shard owners (%d)")
)
