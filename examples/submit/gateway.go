package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// gateway accepts jobs and runs them.
type gateway struct {
	app      *bluegreen.App
	versions *line.Follower
}

func startGateway(cfg nacos.Config) (*gateway, error) {
	app, err := bluegreen.Start("submit", bluegreen.WithNacos(cfg), bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(discardLogger)))
	if err != nil {
		return nil, err
	}
	return &gateway{app, line.Follow(app.Client(), engineName)}, nil
}

func (g *gateway) close() error { return g.app.Stop() }

// selectVersion selects the version of the engine for a job.
func (g *gateway) selectVersion(ctx context.Context, tenant string) (*line.Unit, error) {
	return g.versions.Begin(ctx, func(attribute string) (string, bool) { return tenant, attribute == "tenant" })
}

// runJob runs a job until it is done.
func (g *gateway) runJob(ctx context.Context, tenant string, done <-chan struct{}) error {
	unit, err := g.selectVersion(ctx, tenant)
	if err != nil {
		return err
	}
	defer unit.End()
	// A real gateway starts unit.Value("home")+"/bin/spark-submit" here and stores unit.Pin() with
	// the job. If the gateway is restarted while the job runs in the cluster, it continues with
	// line.Resume.
	for {
		version, err := os.ReadFile(filepath.Join(unit.Value("home"), "VERSION"))
		if err != nil || string(version) != unit.Set {
			return fmt.Errorf("a job of tenant %s started on version %s, but now reads version %q: %w", tenant, unit.Set, version, errors.Join(err, errEngineLost))
		}
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

var errEngineLost = errors.New("the installation of the batch engine was removed or replaced while the job was running")

// startLoad submits short jobs of random tenants until stop is called. stop returns the errors.
func startLoad(ctx context.Context, gateways []*gateway) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	errs := make([]error, 16)
	for i := range errs {
		wg.Go(func() {
			for errs[i] == nil && ctx.Err() == nil {
				job, done := context.WithTimeout(context.WithoutCancel(ctx), rand.N(500*time.Millisecond))
				errs[i] = gateways[i%len(gateways)].runJob(context.WithoutCancel(ctx), fmt.Sprintf("tenant-%03d", rand.N(tenantCount)), job.Done())
				done()
			}
		})
	}
	return func() error {
		cancel()
		wg.Wait()
		return errors.Join(errs...)
	}
}
