package lint

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/job"
)

const (
	day = 24 * time.Hour
	// cleanedRowsPerDay is what Nacos deletes of its history, for all tenants: 1,000 rows every 10 minutes.
	cleanedRowsPerDay = 144_000
	// maxNamedJobs limits the jobs in a finding.
	maxNamedJobs = 3
)

// jobCost is the number of rows that a job adds to the history of Nacos in a day.
type jobCost struct {
	name string
	rows int
}

// lintJobClaims names overdue jobs and cut runs, and warns if jobs write nearly as much history as Nacos deletes.
func lintJobClaims(ctx context.Context, c jobstatus.Coordinator) (found []store.Finding) {
	ids, err := c.Jobs(ctx)
	if err != nil {
		return unchecked("jobs", err)
	}
	var costs []jobCost
	for _, id := range ids {
		service, name := jobstatus.SplitID(id)
		o, err := job.NewAdmin(c, service).Job(ctx, name)
		if err != nil {
			found = append(found, unchecked("job "+service+" "+name, err)...)
			continue
		}
		costs = append(costs, jobCost{service + " " + name, historyRowsPerDay(o, time.Now())})
		found = append(found, judgeOverdue(o, time.Now())...)
		if text := jobstatus.DescribeCut(o); text != "" {
			found = append(found, store.Finding{
				Code: "cut-job", Severity: store.SeverityNotice, Where: "job " + service + " " + name, Text: text, Mend: "to repeat it, run bluegreen job run " + service + " " + name,
			})
		}
	}
	return append(found, judgeHistory(costs)...)
}

// judgeOverdue returns a problem for an overdue job. A run that only takes long is a notice, because some jobs always do.
func judgeOverdue(o *job.Overview, now time.Time) []store.Finding {
	overdue := jobstatus.FindOverdue(o, now)
	if overdue == nil {
		return nil
	}
	name := o.Agreement.Service + " " + o.Agreement.Job
	f := store.Finding{Code: "slow-job", Severity: store.SeverityNotice, Where: "job " + name, Text: "overdue: " + overdue.String(), Mend: "run bluegreen job status " + name}
	if !overdue.IsRunning {
		f.Code, f.Severity = "overdue-job", store.SeverityProblem
		f.Mend += ", and read the logs of its processes; Nacos may refuse their login"
	}
	return []store.Finding{f}
}

// historyRowsPerDay returns the writes of the next 24 hours: two for each run of a shard, and as many
// renewals as its claim shows.
func historyRowsPerDay(o *job.Overview, now time.Time) (rows int) {
	schedule, runs := jobstatus.ParseSchedule(o.Agreement.Definition.Schedule), 0
	for at := schedule.Next(now); !at.IsZero() && at.Sub(now) <= day; at = schedule.Next(at) {
		runs++
	}
	const renewalsPerDay = int(day / jobstatus.RenewInterval)
	for _, shard := range o.Items {
		// The claims of a job that is paused, or now runs without claims, are missing or old.
		if c := shard.Claim; c.Running || c.Token > 0 && schedule.Next(c.Fire).After(now.Add(-time.Minute)) {
			rows += 2*runs + min(runs*int(c.Beat), renewalsPerDay)
		}
	}
	return rows
}

// judgeHistory warns from half of the limit on, because other teams write history too.
func judgeHistory(costs []jobCost) []store.Finding {
	slices.SortStableFunc(costs, func(a, b jobCost) int { return cmp.Compare(b.rows, a.rows) })
	total, named := 0, []string(nil)
	for i, c := range costs {
		if total += c.rows; i < maxNamedJobs && c.rows > 0 {
			named = append(named, fmt.Sprintf("%s: %d", c.name, c.rows))
		}
	}
	if total < cleanedRowsPerDay/2 {
		return nil
	}
	return []store.Finding{{
		Code: "job-history", Severity: store.SeverityNotice, Where: "jobs",
		Text: fmt.Sprintf("jobs add %d rows a day to the history of Nacos (%s); Nacos deletes at most %d for all its users, and above that the table grows without end",
			total, strings.Join(named, ", "), cleanedRowsPerDay),
		Mend: "use fewer shards, a longer interval or job.WithoutClaims, or delete the old rows of the jobs' group from his_config_info by a timer",
	}}
}
