//go:build job

package main

import (
	"context"
	"os"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/job/cron"
)

// The service order has a job if the file "job" exists. A run of version v2 does not end while the file "hang" exists.
func init() {
	addJob = func(app *bluegreen.App) error {
		id := app.Client().Identity()
		if _, err := os.Stat("job"); err != nil || id.Service != "order" {
			return nil
		}
		return cron.Add(app, "settle", "*/10 * * * * *", func(ctx context.Context, _ time.Time) error {
			if _, err := os.Stat("hang"); err == nil && id.Version == "v2" {
				_ = os.WriteFile("hangs", nil, 0o600) // record.sh waits for it
				<-ctx.Done()
			}
			return ctx.Err()
		})
	}
}
