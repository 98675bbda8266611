package nacos

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textMembersUnlisted = message.Declare("nacos.job-members", "nacos: list members of %s at %v: %w")
	textJobsUnlisted    = message.Declare("nacos.jobs", "nacos: list jobs at %v: %w")
	textTooManyRequests = message.Declare("nacos.busy", "nacos: gave up waiting for one of %d in-flight requests to finish: %w")
)
