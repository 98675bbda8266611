package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/job/cron"
)

// Every few seconds, order settles with payment. This is a timed job with eight shards, which the
// processes of order share. On a drained colour no shard may start. A real job would run less
// often; the demo needs many runs during the release.
const (
	settlementJob     = "settlement"
	settlementService = "order" // the service that runs it
	settlementShards  = 8
)

// describeSettlementJob returns the description of the job for the checks.
func describeSettlementJob(every time.Duration) tally.Job {
	return tally.Job{Name: settlementJob, Service: settlementService, Shards: settlementShards, Interval: every}
}

// installSettlement adds the job to a process of order. The processes agree through Nacos on the
// shards that each of them runs.
func installSettlement(l *sdkRuntime, spec childSpec, below map[string]*stub, report *reporter) error {
	if spec.Service != settlementService {
		return nil
	}
	schedule := fmt.Sprintf("*/%d * * * * *", spec.SettlementInterval/time.Second) // the interval divides a minute
	settle := newSettlementHandler(l.client.Identity().Version, below, report)
	return cron.AddShards(l.app, settlementJob, schedule, settlementShards, settle)
}

// newSettlementHandler returns the business logic of a shard. It only needs to pass its context on: its calls
// then stay on the colour of this process. The reports are for the checks of the demo.
func newSettlementHandler(version string, below map[string]*stub, report *reporter) job.Func {
	return func(ctx context.Context, item job.Shard) error {
		run := tally.ShardRun{
			At: time.Now(), Job: item.Job, Shard: item.Number, TriggerTime: item.Fire, Token: item.Token, Cause: string(item.Cause),
		}
		report.recordShardRun(run)
		answers, err := callAll(ctx, below, callGraph[call{settlementService, settlementJob}])
		run.At, run.IsEnd, run.WasCanceled = time.Now(), true, ctx.Err() != nil
		if err != nil {
			run.Err = err.Error()
		} else {
			run.Tree = &tally.CallNode{Service: settlementService, Color: item.Color, Version: version, PID: os.Getpid(), Calls: answers}
		}
		report.recordShardRun(run)
		return err
	}
}
