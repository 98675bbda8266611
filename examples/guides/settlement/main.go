// Command settlement has the jobs of docs/connect-jobs.md.
package main

import (
	"context"
	"log"
	"log/slog"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/job/cron"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func main() {
	app, err := bluegreen.Start("settlement")
	check(err)

	check(cron.Add(app, "report", "CRON_TZ=Asia/Shanghai 0 2 * * *", report)) // one process runs it

	app.OnNacos(func(cfg nacos.Config) error { // as soon as the process knows its Nacos
		coordinator, err := jobnacos.Shared(app.Client(), cfg)
		if err != nil {
			return err
		}
		_, err = job.New(app.Tracer(), "settle", job.Cron("* * * * *"), 4, settle, // 4 shards, each minute
			job.WithCoordinator(coordinator))
		return err
	})

	check(app.Serve(nil))
}

func report(ctx context.Context, trigger time.Time) error {
	slog.InfoContext(ctx, "report written", "day", trigger.Format(time.DateOnly))
	return nil
}

func settle(ctx context.Context, shard job.Shard) error {
	slog.InfoContext(ctx, "accounts settled", "shard", shard.Number, "of", shard.Total, "trigger", shard.Fire)
	return nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
