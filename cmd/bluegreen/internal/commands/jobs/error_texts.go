package jobs

import "github.com/bluegreen-go/bluegreen/internal/message"

var textNoClaims = message.Declare("job.no-claims", "%v; only jobs without claims run")
