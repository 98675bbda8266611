package metrics

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
)

// readingsPerJobReading makes readings of jobs rarer than others, because they need a request for each shard.
const readingsPerJobReading = 6

// WithJobs adds the metrics of the timed jobs that list returns. Its result is reused for 30 s.
func WithJobs(list func(context.Context) ([]status.Job, error)) Option {
	return optionFunc(func(c *config) { c.listJobs = list })
}

// jobMetrics returns the metrics of the last reading of the jobs, or reads them again. The caller holds e.mu.
func (e *Exporter) jobMetrics(ctx context.Context) metricList {
	if e.cfg.listJobs == nil || time.Since(e.jobsReadAt) < readingsPerJobReading*cacheDuration {
		return e.cachedJobMetrics
	}
	jobs, err := e.cfg.listJobs(ctx)
	isComplete := err == nil
	var b metricList
	for i := range jobs {
		switch j := &jobs[i]; {
		case j.Overdue != nil:
			b.add(jobOverdue, time.Since(j.Overdue.DueAt).Seconds(), j.Service, j.Job)
		case !j.Error.IsZero(), slices.ContainsFunc(j.Items, func(it status.JobItem) bool { return it.State == status.ItemUnreadable }):
			isComplete = false
		default:
			b.add(jobOverdue, 0, j.Service, j.Job)
		}
	}
	b.addBool(jobsReadable, isComplete)
	e.jobsReadAt, e.cachedJobMetrics = time.Now(), b
	return b
}
