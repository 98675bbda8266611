package jobstatus

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/job"
)

// DescribeCut names the newest run of a job if an abort, a stop or a crash has ended it early. Otherwise it returns "".
func DescribeCut(o *job.Overview) string {
	var cut []job.Claim
	for _, shard := range o.Items {
		if shard.Claim.Cut {
			cut = append(cut, shard.Claim)
		}
	}
	switch {
	case len(cut) == 0:
		return ""
	case len(o.Items) == 1:
		return "the run of " + message.Stamp(cut[0].Fire) + " was cut"
	}
	return fmt.Sprintf("the run of %s was cut in %d of %d shards", message.Stamp(cut[0].Fire), len(cut), len(o.Items))
}
