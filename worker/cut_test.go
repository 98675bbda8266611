package worker

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/cutwork"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func workForAMinute(ctx context.Context) error {
	pause.For(ctx, time.Minute)
	return ctx.Err()
}

// loopWithGracePeriod runs two items. Like asynq, it cancels them some time after the end of its context.
func loopWithGracePeriod(gracePeriod time.Duration, handle func(context.Context) error) func(context.Context, *Worker) error {
	return func(ctx context.Context, w *Worker) error {
		library, cancel := context.WithCancel(context.Background())
		defer cancel()
		var items sync.WaitGroup
		for range 2 {
			items.Go(func() { _ = w.Do(library, handle) })
		}
		<-ctx.Done()
		defer time.AfterFunc(gracePeriod, cancel).Stop()
		items.Wait()
		return nil
	}
}

func loopThatPassesItsContext(ctx context.Context, w *Worker) error {
	return w.Do(ctx, func(context.Context) error { return workForAMinute(ctx) })
}

func TestReportNamesTheItemsThatADrainCuts(t *testing.T) {
	const gracePeriod = 8 * time.Second
	cut := func(items int64, after time.Duration) []cutwork.Cut {
		return []cutwork.Cut{{Worker: "worker:mail", Items: items, After: after}}
	}
	ignoreContext := func(context.Context) error { return workForAMinute(context.Background()) }
	for name, c := range map[string]struct {
		loop  func(context.Context, *Worker) error
		drain func(*sdk.Channel)
		want  []cutwork.Cut
	}{
		"library cancels":             {loopWithGracePeriod(gracePeriod, workForAMinute), draining, cut(2, gracePeriod)},
		"handler ignores the library": {loopWithGracePeriod(gracePeriod, ignoreContext), draining, cut(2, time.Minute-time.Second)},
		"context of the loop":         {loopThatPassesItsContext, draining, cut(1, 0)},
		"library waits":               {loopWithGracePeriod(time.Hour, workForAMinute), draining, nil},
		"deadline of an abort":        {loopWithGracePeriod(time.Hour, workForAMinute), aborted, nil},
	} {
		withService(t, func(t *testing.T, s *testService) {
			app := s.start("b1")
			expectCuts := func(want []cutwork.Cut) {
				t.Helper()
				got, err := sdk.ReadSections[cutwork.Cut](new(app.State()), cutwork.Section)
				if err != nil || !slices.Equal(got, want) {
					t.Errorf("%s: got %v, %v, want %v", name, got, err, want)
				}
			}
			must(t, Add(app, "mail", c.loop))
			time.Sleep(time.Second)
			s.publish(sdk.Registered, 0, c.drain)
			time.Sleep(2 * time.Minute)
			expectCuts(c.want)
			s.publish(sdk.Full, 50)
			time.Sleep(2 * time.Minute)
			expectCuts(nil)
		})
	}
}
