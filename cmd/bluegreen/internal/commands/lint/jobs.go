package lint

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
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

// lintJobHistory warns if jobs write nearly as much history as Nacos deletes.
func lintJobHistory(ctx context.Context, c jobstatus.Coordinator) []store.Finding {
	ids, err := c.Jobs(ctx)
	if err != nil {
		return uncheckedJobs(err)
	}
	var costs []jobCost
	for _, id := range ids {
		service, name := jobstatus.SplitID(id)
		if o, err := job.NewAdmin(c, service).Job(ctx, name); err == nil { // job list shows unreadable jobs
			costs = append(costs, jobCost{service + " " + name, historyRowsPerDay(o, time.Now())})
		}
	}
	return judgeHistory(costs)
}

func uncheckedJobs(err error) []store.Finding {
	return []store.Finding{{Severity: store.Notice, Where: "jobs", Text: "not checked: " + view.Line(err)}}
}

// historyRowsPerDay returns the writes of the next 24 hours: two for each run of a shard, and as many
// renewals as its claim shows.
func historyRowsPerDay(o *job.Overview, now time.Time) (rows int) {
	schedule, runs := parseSchedule(o.Agreement.Definition.Schedule), 0
	for at := schedule.Next(now); !at.IsZero() && at.Sub(now) <= day; at = schedule.Next(at) {
		runs++
	}
	const renewalsPerDay = int(day / (10 * time.Second))
	for _, shard := range o.Items {
		// The claims of a job that is paused, or now runs without claims, are missing or old.
		if c := shard.Claim; c.Running || c.Token > 0 && !c.Fire.Before(schedule.Last(now.Add(-time.Minute))) {
			rows += 2*runs + min(runs*int(c.Beat), renewalsPerDay)
		}
	}
	return rows
}

// parseSchedule reverses [job.Schedule.String]. An invalid text gives a schedule without trigger times.
func parseSchedule(text string) job.Schedule {
	if interval, ok := strings.CutPrefix(text, "every "); ok {
		d, _ := time.ParseDuration(interval)
		return job.Every(d)
	}
	if !strings.Contains(text, "TZ=") { // it ends with the offsets of the process's zone
		text = text[:max(0, strings.LastIndexByte(text, ' '))]
	}
	return job.Cron(text)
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
		Severity: store.Notice, Where: "jobs",
		Text: fmt.Sprintf("jobs add %d rows a day to the history of Nacos (%s); Nacos deletes at most %d for all its users, and above that the table grows without end",
			total, strings.Join(named, ", "), cleanedRowsPerDay),
		Mend: "use fewer shards, a longer interval or job.WithoutClaims, or delete the old rows of the jobs' group from his_config_info by a timer",
	}}
}
