package announce

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// unlistedGracePeriod is the time in which processes register again after an outage of Nacos.
const unlistedGracePeriod = 15 * time.Second

// AbsentServices tells people of colours that Nacos or the callers miss. It needs no roster, so it also works while a
// step waits. rules may be nil.
func (n *Notifier) AbsentServices(rec *record.Record, rules *sdk.Channel, reports []sdk.Report) {
	if rules == nil {
		return
	}
	n.unlistedServices(rec, rules, reports)
	if phase := rec.Step().Phase; phase != plan.Ramping && phase != plan.Verifying {
		return
	}
	// Users meet unverified code, so this message does not wait for processes to reconnect.
	if fresh := n.newFaults(fleet.BypassedServiceBlockers(rules, reports)); len(fresh) > 0 {
		n.notifyProblem(rec, "the new code gets far more calls than its share: "+fleet.Summarize(fresh),
			"start these processes or restore their connection to Nacos; the share does not rise until then")
	}
}

// unlistedServices tells people of colours that serve although Nacos has lost them.
func (n *Notifier) unlistedServices(rec *record.Record, rules *sdk.Channel, reports []sdk.Report) {
	now, seen := time.Now(), fleet.NewRoster()
	seen.Observe(now, reports)
	unlisted := slices.Concat(seen.UnlistedServiceBlockers(rules, sdk.Blue), seen.UnlistedServiceBlockers(rules, sdk.Green))
	if len(unlisted) == 0 {
		n.unlistedSince = time.Time{}
		return
	}
	if n.unlistedSince = cmp.Or(n.unlistedSince, now); now.Sub(n.unlistedSince) < unlistedGracePeriod {
		return
	}
	if fresh := n.newFaults(unlisted); len(fresh) > 0 {
		n.notifyProblem(rec, "the next step waits: "+fleet.Summarize(fresh), "restore their connection to Nacos, and do not restart them or their callers")
	}
}

// newFaults removes the faults that people know already, in place.
func (n *Notifier) newFaults(faults []fleet.Blocker) []fleet.Blocker {
	return slices.DeleteFunc(faults, func(f fleet.Blocker) bool { return !n.recordFault(f) })
}
