package jobstatus

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/job"
)

// RenewInterval is the time between two renewals of the claim of a running shard.
const RenewInterval = 10 * time.Second

// FindOverdue returns the overdue runs of a job that is not paused, or nil. It compares the claims with the schedule,
// and so needs no report: a process that Nacos has locked out cannot send one.
func FindOverdue(o *job.Overview, now time.Time) (found *status.JobOverdue) {
	a := o.Agreement
	if isOnlyInLanes := len(a.Owners) == 0; isOnlyInLanes || a.Hold != nil {
		return nil
	}
	schedule := ParseSchedule(a.Definition.Schedule)
	for _, shard := range o.Items {
		if shard.Err != nil || !isClaimInUse(shard.Claim, o.Members) {
			continue
		}
		handled := slices.MaxFunc([]time.Time{shard.Claim.At(now).Fire, a.Since}, time.Time.Compare)
		due := schedule.latestNext(handled)
		if due.IsZero() || now.Sub(due) < inventory.JobOverdueAfter {
			continue
		}
		if found == nil {
			found = &status.JobOverdue{DueAt: due, IsRunning: true}
		} else if due.Before(found.DueAt) {
			found.DueAt = due
		}
		found.Shards++
		found.IsRunning = found.IsRunning && isRenewed(shard.Claim, now)
	}
	return found
}

// isClaimInUse reports whether a run would have changed the claim. A job may have stopped using claims, and an
// earlier SDK shows that it uses them only by writing one.
func isClaimInUse(c job.Claim, members []job.Member) bool {
	members = slices.DeleteFunc(slices.Clone(members), func(m job.Member) bool { return m.Lane != "" })
	if len(members) == 0 {
		return c.Token > 0
	}
	isUsedByAll := !slices.ContainsFunc(members, func(m job.Member) bool { return !m.UsesClaims })
	return isUsedByAll || slices.ContainsFunc(members, func(m job.Member) bool { return m.ID == c.By })
}

// isRenewed reports whether a running claim has about as many renewals as its age needs. Its token is its start time.
func isRenewed(c job.Claim, now time.Time) bool {
	const toleratedMisses = 3
	needed := int64(now.Sub(time.UnixMilli(c.Token)) / RenewInterval)
	return c.Running && c.Beat+toleratedMisses > needed-needed/10
}
