package worker

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// startUnmanaged starts a process that the test shuts down itself.
func (s *testService) startUnmanaged() testApp {
	client, err := sdk.NewClient(sdk.Identity{Service: "order"}, s.source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
	must(s.t, err)
	return testApp{&s.lists, client}
}

// shutDown gives the jobs and workers 20 s.
func shutDown(app testApp) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	return app.Shutdown(ctx)
}

func TestJobFeedsAWorkerDuringAShutdown(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		app, accounts, booked := s.startUnmanaged(), make(chan int), 0
		must(t, Add(app, "writer", func(ctx context.Context, w *Worker) error {
			for {
				select {
				case <-ctx.Done():
					return nil
				case <-accounts:
					_ = w.Do(ctx, func(context.Context) error { booked++; return nil })
				}
			}
		}))
		started := make(chan struct{})
		_, err := job.New(app.Tracer(), "settle", job.Every(time.Hour), 1, func(ctx context.Context, _ job.Shard) error {
			close(started)
			for account := 0; account < 8 && pause.For(ctx, time.Second); account++ {
				select {
				case accounts <- account:
				case <-ctx.Done():
				}
			}
			return ctx.Err()
		})
		must(t, err)
		<-started
		began := time.Now()
		if err := shutDown(app); err != nil || booked != 8 || time.Since(began) != 8*time.Second {
			t.Errorf("got %d accounts and %v after %v, want 8 and no error after 8s", booked, err, time.Since(began))
		}
	})
}

func TestEndOfALoopInAShutdown(t *testing.T) {
	const quick = 100 * time.Millisecond
	for name, tt := range map[string]struct {
		run             time.Duration // of the job, from the start of the shutdown
		firstItem, item time.Duration
		uptime          time.Duration
		want            time.Duration // until the context of the loop ends
	}{
		"no job runs":                {0, quick, quick, time.Minute, 0},
		"the job ends":               {3 * time.Second, quick, quick, time.Minute, 3 * time.Second},
		"a long job":                 {19 * time.Second, quick, quick, time.Minute, 15*time.Second - quick},
		"slow items":                 {19 * time.Second, 9 * time.Second, 9 * time.Second, time.Minute, 6 * time.Second},
		"items that need the limit":  {19 * time.Second, 18 * time.Second, 18 * time.Second, time.Minute, 0},
		"the first item ends late":   {19 * time.Second, 9 * time.Second, 9 * time.Second, time.Second, 8 * time.Second},
		"one slow item a minute ago": {19 * time.Second, 9 * time.Second, time.Second, time.Minute, 6 * time.Second},
		"one slow item long ago":     {19 * time.Second, 9 * time.Second, time.Second, 2 * time.Hour, 14 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withService(t, func(t *testing.T, s *testService) {
				app, ended := s.startUnmanaged(), make(chan time.Time, 1)
				var itemErrors error
				must(t, Add(app, "mail", func(ctx context.Context, w *Worker) error {
					context.AfterFunc(ctx, func() { ended <- time.Now() })
					for takes := tt.firstItem; ctx.Err() == nil; takes = tt.item {
						itemErrors = errors.Join(itemErrors, w.Do(ctx, func(ctx context.Context) error { pause.For(ctx, takes); return nil }))
					}
					return nil
				}))
				time.Sleep(tt.uptime)
				leave, err := job.NewGate(app.Tracer(), "settle").Enter()
				must(t, err)
				time.AfterFunc(tt.run, leave)
				synctest.Wait()
				began := time.Now()
				must(t, errors.Join(shutDown(app), itemErrors))
				if got := (<-ended).Sub(began); got < tt.want || got > tt.want+transitionPollInterval {
					t.Errorf("the loop ended after %v, want %v", got, tt.want)
				}
			})
		})
	}
}
