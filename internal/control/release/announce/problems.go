package announce

import (
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// FailedMove tells people that the share of the response could not be published. It may be called concurrently.
func (n *Notifier) FailedMove(rec *record.Record, share response.Share, cause error) {
	what := fmt.Sprintf("the runner could not move the traffic to blue=%d green=%d", share.Blue, share.Green)
	if n.isDue(what) {
		n.notifyProblem(rec, what+": "+outbound.RedactURLs(cause.Error()), "remove the cause now, because the gate cannot protect users")
	}
}

// Bystander tells people of trouble in a service that has nothing to do with the changes.
func (n *Notifier) Bystander(rec *record.Record, trouble string) {
	n.sendProblem(rec, trouble, "tell the team of that service")
}

// Faults tells people of new faults on the colour with the old code, while an abort would need that colour.
func (n *Notifier) Faults(rec *record.Record, faults []fleet.Blocker) {
	if phase := rec.Step().Phase; phase != plan.Ramping && phase != plan.Verifying {
		return
	}
	var fresh []fleet.Blocker
	for _, f := range faults {
		if f.Color != rec.First() && record.StopsServing(f) && n.recordFault(f) {
			fresh = append(fresh, f)
		}
	}
	if len(fresh) > 0 && rec.State.Status != record.Holding { // a hold fails, and that message names the faults
		n.notifyProblem(rec, "the way back to the old code has a problem: "+fleet.SummarizeBriefly(fresh), "start these processes with the expected version and configuration")
	}
}

// recordFault reports whether a fault is new. The faults of a crash loop count as one.
func (n *Notifier) recordFault(f fleet.Blocker) (isNew bool) {
	if n.faultSeenAt == nil {
		n.faultSeenAt = map[fleet.Blocker]time.Time{}
	}
	key := fleet.Blocker{Kind: f.Kind, Service: f.Service, Color: f.Color}
	isNew = time.Since(n.faultSeenAt[key]) >= reminderInterval
	n.faultSeenAt[key] = time.Now()
	return isNew
}

func (n *Notifier) notifyProblem(rec *record.Record, problem, advice string) {
	n.client.Log.Warn("release: "+problem+"; "+advice, "channel", rec.Channel)
	n.sendProblem(rec, problem, advice)
}

// sendProblem tells the receivers of the plan, if it has any.
func (n *Notifier) sendProblem(rec *record.Record, problem, advice string) {
	if n.sender == nil {
		return
	}
	c := record.Change{Revision: rec.Revision, At: time.Now().UTC(), By: n.client.Author, Input: inputNotice, Why: message.Text(problem), Step: rec.Step().String(), Status: rec.State.Status}
	for _, m := range newNotifications(rec, c, "") {
		m.ID += fmt.Sprintf("/problem-%d", c.At.UnixMilli())
		m.Actor = string(timeline.Runner)
		m.Next = advice
		n.sender.Send(m)
	}
}
