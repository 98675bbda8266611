package main

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func runJob(p *process) error {
	cfg, err := nacos.ConfigFromEnv(nacos.Config{})
	if err != nil {
		return err
	}
	shared, err := jobnacos.Open(cfg)
	if err != nil {
		return err
	}
	p.app.Client().OnShutdown(sdk.StopClients, "jobs", shared.Close)
	settle := func(ctx context.Context, shard job.Shard) error {
		work := script.RunID(shard.Fire, shard.Number)
		_, err := p.work(ctx, work)
		if err == nil {
			p.record(script.Ran, work)
		}
		return err
	}
	// With RunAll no run may be missing, so the ledger can check each one.
	_, err = job.New(p.app.Tracer(), "settle", job.Every(script.JobInterval), script.JobShards, settle,
		job.WithCoordinator(shared), job.WithMisfirePolicy(job.RunAll))
	if err != nil {
		return err
	}
	return p.app.Serve(nil)
}
