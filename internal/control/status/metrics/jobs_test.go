package metrics

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
)

func TestMetricsNameOverdueJobs(t *testing.T) {
	withCluster(t, func(t *testing.T, w *fakeBackend) {
		jobs := []status.Job{{Service: "order", Job: "bill", Overdue: &status.JobOverdue{DueAt: time.Now().Add(-time.Minute)}}, {Service: "order", Job: "mail"}}
		var err error
		e := w.newExporter(WithJobs(func(context.Context) ([]status.Job, error) { return jobs, err }))
		wantMetricLines(t, scrape(t, e), `job_overdue_seconds{name="bill",service="order"} 60`, `job_overdue_seconds{name="mail",service="order"} 0`)
		jobs, err = nil, errors.New("no right")
		time.Sleep(20 * time.Second)
		wantMetricLines(t, scrape(t, e), `jobs_readable 1`)
		time.Sleep(10 * time.Second)
		wantMetricLines(t, scrape(t, e), `jobs_readable 0`, `nacos_up 1`)
	})
}
