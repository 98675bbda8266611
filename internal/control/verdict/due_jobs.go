package verdict

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var textAwaitedJobs = message.Declare("verdict.awaited-jobs", "waits for a run of %s; %s")

// passOrAwaitJobs returns the answer for a verdict that needs no more requests. It sets [Health.Awaited] to the due jobs.
func passOrAwaitJobs(t *Trial, h *Health) Answer {
	if h.Awaited = findDueJobs(t, h); len(h.Awaited) > 0 {
		return newAnswer(NoData, textAwaitedJobs.New(listNames(h.Awaited), h.Message()))
	}
	return newAnswer(Passes, h.Message())
}

// findDueJobs returns the jobs of changed services that the new code has not run, and will start before the end of the
// wait. Each name begins with the service. The result is sorted.
func findDueJobs(t *Trial, h *Health) (due []string) {
	if t.pace.JobsDueBy.IsZero() {
		return nil
	}
	for i := range t.Reports {
		id := &t.Reports[i].Identity
		isChanged := t.Channel.Has(id.Service) && !slices.Contains(h.Unchanged, id.Service)
		if !isChanged || id.Color != h.New {
			continue
		}
		jobs, _ := sdk.ReadSections[inventory.JobProgress](&t.Reports[i], inventory.JobProgressSection) // an invalid section counts as missing
		for _, j := range jobs {
			name := id.Service + " " + j.Job
			isDue := j.NextAt > 0 && time.Unix(j.NextAt, 0).Before(t.pace.JobsDueBy)
			if isDue && !slices.Contains(due, name) && !h.hasRun(id.Service, j.Job) && !mayStayOnOldCode(t, id.Service, j.Job) {
				due = append(due, name)
			}
		}
	}
	slices.Sort(due)
	return due
}

// hasRun reports whether a run of a job has ended on the new code.
func (h *Health) hasRun(service, job string) bool {
	return slices.ContainsFunc(h.Operations, func(o Operation) bool {
		isOfJob := o.Service == service && o.Name == job && o.Of == compare.UnitByKind[outcome.Job]
		return isOfJob && o.State != Untried
	})
}

// mayStayOnOldCode reports whether the old code competes for the shards of a job, and the job is not ramped.
func mayStayOnOldCode(t *Trial, service, job string) bool {
	if newCode, _ := t.Channel.RampOf(sdk.KindJob, service, job); newCode == t.New {
		return false
	}
	return slices.ContainsFunc(t.Reports, func(r sdk.Report) bool {
		if r.Identity.Service != service || r.Identity.Color != t.New.Other() {
			return false
		}
		parts, _ := sdk.ReadSections[inventory.Inventory](&r, inventory.Section) // an invalid section counts as missing
		return slices.ContainsFunc(parts, func(in inventory.Inventory) bool { return in.Shards[job] > 0 })
	})
}
