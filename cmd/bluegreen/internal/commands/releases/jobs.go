package releases

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// jobReadTimeout limits the look at the jobs after an abort, which has succeeded without it.
const jobReadTimeout = 5 * time.Second

// reportJobRuns names the runs that an abort lets finish, and those that were cut and have not run again.
func reportJobRuns(ctx context.Context, client *session.Client, s *store.Store, conn *connect.Connection, channel string) {
	ctx, cancel := context.WithTimeout(ctx, jobReadTimeout)
	defer cancel()
	st, err := s.Status(ctx, channel)
	if err != nil {
		return
	}
	var jobs [][2]string // service and name
	for _, p := range st.Processes {
		for _, w := range p.Work {
			if id := [2]string{p.Service, w.Name}; w.Kind == sdk.KindJob && !slices.Contains(jobs, id) {
				jobs = append(jobs, id)
			}
			if w.Kind == sdk.KindJob && w.State == wiretext.JobFinishing {
				client.Out.Logf("job %s %s finishes its run on %s, because both colours have the same version; do not restart that process yet\n", p.Service, w.Name, p.Host)
			}
		}
	}
	if len(jobs) == 0 {
		return
	}
	_ = client.WithJobs(conn, func(c jobstatus.Coordinator) { // lint names jobs that it cannot read
		for _, id := range jobs {
			if o, err := job.NewAdmin(c, id[0]).Job(ctx, id[1]); err == nil && jobstatus.DescribeCut(o) != "" {
				client.Out.Logf("warning: job %s %s: %s; to repeat it, run bluegreen job run %[1]s %[2]s\n", id[0], id[1], jobstatus.DescribeCut(o))
			}
		}
	})
}
