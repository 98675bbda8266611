package readme

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/job/cron"
	_ "github.com/bluegreen-go/bluegreen/rpc" // as in a service with dubbo-go
	"github.com/bluegreen-go/bluegreen/sdk"
)

// snippet: tests start
func startApp(t *testing.T) *bluegreen.App {
	app, err := bluegreen.Start("order", bluegreen.WithLocal())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { app.Stop() })
	return app
}

// end snippet

// snippet: tests colour
func TestExportKeepsTheColor(t *testing.T) {
	t.Parallel()
	app := startApp(t)
	ctx := app.ContextWithColor(t.Context(), "checkout", sdk.Blue)

	seen := make(chan sdk.Color)
	app.Go(ctx, "export", func(ctx context.Context) { seen <- bluegreen.ColorOf(ctx, "checkout") })
	if got := <-seen; got != sdk.Blue {
		t.Errorf("got %s, want blue", got)
	}
}

// end snippet

// snippet: tests job
func TestJobRunsEachHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := make(chan time.Time, 10)
		err := cron.Add(startApp(t), "reprice", "0 * * * *", func(_ context.Context, trigger time.Time) error {
			runs <- trigger
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if first, second := <-runs, <-runs; second.Sub(first) != time.Hour {
			t.Errorf("got runs at %v and %v", first, second)
		}
	})
}

// end snippet
