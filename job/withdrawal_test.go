package job

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestRunsEndAtTheDeadlineButNotInADrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		client, causes := w.client("own", sdk.Blue), make(chan error, 2)
		defer sdktest.Shutdown(t, client)
		run := func(ctx context.Context) error {
			select {
			case <-ctx.Done():
			case <-time.After(2 * time.Hour):
			}
			causes <- context.Cause(ctx)
			return nil
		}
		if _, err := New(tracing.New(client), "settle", Cron("* * * * *"), 1, func(ctx context.Context, _ Shard) error { return run(ctx) }); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		go NewGate(tracing.New(client), "report").Func(run)()
		time.Sleep(2 * time.Minute)
		w.publishStages(sdk.Registered, sdk.Full)
		time.Sleep(time.Hour)
		sdktest.Withdraw(t, client, 30*time.Second)
		began := time.Now()
		for range 2 {
			if err := <-causes; !errors.Is(err, sdk.ErrWithdrawn) || time.Since(began) != 30*time.Second {
				t.Errorf("got %v after %s, want ErrWithdrawn after 30s", err, time.Since(began))
			}
		}
	})
}
