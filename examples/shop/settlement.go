package main

import (
	"context"
	"os"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
)

// Every few seconds, order settles with payment. This is a timed job with eight shards, which the
// processes of order share. On a drained colour no shard may start. A real job would run less
// often; the demo needs many runs during the release.
const (
	settlement      = "settlement"
	settler         = "order" // the service that runs it
	settlementItems = 8
)

// settlementOf returns the description of the job for the checks.
func settlementOf(every time.Duration) tally.Job {
	return tally.Job{Name: settlement, Service: settler, Items: settlementItems, Every: every}
}

// installSettlement adds the job to a process of order. The processes use the coordinator to agree
// on the shards that each of them runs. It stores documents in Nacos.
func installSettlement(l *link, spec childSpec, below map[string]*stub, report *reporter) error {
	if spec.Service != settler {
		return nil
	}
	coordinator, err := jobnacos.Open(nacosConfig(spec.Nacos, spec.RulesGroup, spec.Dir))
	if err != nil {
		return err
	}
	l.atEnd("settlement", coordinator.Close)
	_, err = job.New(l.tracer, settlement, job.Every(spec.Settle), settlementItems, settle(l.client.Identity().Version, below, report),
		job.WithCoordinator(coordinator))
	return err
}

// settle returns the business logic of a shard. It only needs to pass its context on: its calls
// then stay on the colour of this process. The reports are for the checks of the demo.
func settle(version string, below map[string]*stub, report *reporter) job.Func {
	return func(ctx context.Context, item job.Shard) error {
		run := tally.Run{Entry: joblog.Entry{
			At: time.Now(), Job: item.Job, Item: item.Number, Fire: item.Fire, Token: item.Token, Cause: string(item.Cause),
		}}
		report.ran(run)
		answers, err := callAll(ctx, below, calls[call{settler, settlement}])
		run.At, run.End, run.Stopped = time.Now(), true, ctx.Err() != nil
		if err != nil {
			run.Err = err.Error()
		} else {
			run.Tree = &tally.Node{Service: settler, Color: item.Color, Version: version, PID: os.Getpid(), Calls: answers}
		}
		report.ran(run)
		return err
	}
}
