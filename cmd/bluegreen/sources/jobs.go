package sources

import (
	"context"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// JobCoordinator is a job coordinator that also lists the jobs of all processes, by [job.DataID].
//
// Methods:
//
//	job.Coordinator
//	Jobs(ctx context.Context) ([]string, error)
//
// See [github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus.Coordinator].
type JobCoordinator = jobstatus.Coordinator

// Jobs returns a function for the panel's option WithJobs. The function returns all jobs that
// processes currently have.
func Jobs(rules func(context.Context) (*sdk.Rules, error), c JobCoordinator) func(context.Context) ([]status.Job, error) {
	return func(ctx context.Context) ([]status.Job, error) {
		r, err := rules(ctx)
		if err != nil {
			return nil, err
		}
		return jobstatus.List(ctx, c, r, "")
	}
}
