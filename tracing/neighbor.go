package tracing

import (
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// countForSenders counts a call or a message for each channel of which the process is a neighbour, by the colour of the
// sender. sentDecisions is [Operation.SentDecisions]. The caller holds t.mu.
func (t *Trail) countForSenders(result *Result, sentDecisions string, took time.Duration) {
	if !t.counters.outcomes.IsNeighbor() || !t.reportsFailure || t.isTester() {
		return
	}
	switch t.kind {
	case outcome.Call:
		for _, d := range t.state.Load().decisions {
			if d.Reason == sdk.Carried {
				t.countForSender(&d, result, took)
			}
		}
	case outcome.Message: // the trail may have other colours, such as that of the process
		for entry := range strings.SplitSeq(sentDecisions, "~") { // one by one, so that no number of channels allocates
			var buf [1]sdk.Decision
			if _, _, ds, _ := Parse(entry, buf[:0]); len(ds) > 0 {
				t.countForSender(&ds[0], result, took)
			}
		}
	}
}

func (t *Trail) countForSender(d *sdk.Decision, result *Result, took time.Duration) {
	counts, own := t.counters.outcomes.AsNeighbor(d.Channel), t.counters.outcomes.Channel(d.Channel)
	// A process of the channel gets the work of the other colour only in its base groups.
	hasOwnColor := own != nil && own.IsMember() && outcome.FollowsShare(t.kind, t.operation)
	if counts == nil || hasOwnColor {
		return
	}
	r := t.describe(outcome.Key{Kind: t.kind, Color: outcome.Color(d.Color), Name: t.operation}, result, took)
	r.Route = t.route
	counts.CountForSender(&r, d.Revision)
}
