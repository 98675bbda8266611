package serve

import (
	"context"
	"sync"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/metrics"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// panelJobs provides the panel and the metrics with the status of jobs. It connects at the first request.
type panelJobs struct {
	cfg        nacos.Config
	nacosGroup string
	store      *store.Store

	mu          sync.Mutex
	coordinator *jobnacos.Coordinator
}

func (j *panelJobs) open() (*jobnacos.Coordinator, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	var err error
	if j.coordinator == nil {
		j.coordinator, err = connect.OpenJobs(j.cfg, j.nacosGroup)
	}
	return j.coordinator, err
}

// list implements the function for [panel.WithJobs].
func (j *panelJobs) list(ctx context.Context) ([]status.Job, error) {
	c, err := j.open()
	if err != nil {
		return nil, err
	}
	return sources.Jobs(j.store.Rules, c)(ctx)
}

// metricsOption adds the jobs to the metrics of a backend. Only Nacos has jobs.
func (j *panelJobs) metricsOption(backend store.Backend) metrics.Option {
	if _, isNacos := backend.(*nacos.Nacos); !isNacos {
		return metrics.WithJobs(nil)
	}
	return metrics.WithJobs(j.list)
}

func (j *panelJobs) close() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.coordinator == nil {
		return nil
	}
	return connect.Close(j.coordinator.Close)
}
