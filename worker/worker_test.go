package worker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func idleLoop(ctx context.Context, _ *Worker) error {
	<-ctx.Done()
	return nil
}

func TestArguments(t *testing.T) {
	s := newTestService(t)
	app, stopped := s.start("b1"), s.start("b2")
	must(t, Add(app, "mail", idleLoop))
	sdktest.Shutdown(t, stopped.Client)
	for want, err := range map[string]error{
		`"a b": invalid name`:       Add(app, "a b", idleLoop),
		`"a": the function is nil`:  Add(app, "a", nil),
		`"b": the function is nil`:  Refresh(app, "b", time.Second, nil),
		`"a": the interval is 0s`:   Refresh(app, "a", 0, succeed),
		`already has a worker with`: Refresh(app, "mail", time.Second, succeed),
		`the process is stopping`:   Add(stopped, "mail", idleLoop),
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestDrainWaitsForTheLoopAndItsItems(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		app, workers := s.start("b1"), make(chan *Worker, 1)
		must(t, Add(app, "mail", func(ctx context.Context, w *Worker) error {
			go func() {
				if err := w.Do(ctx, func(ctx context.Context) error { pause.For(ctx, time.Minute); return ctx.Err() }); err != nil {
					t.Errorf("the drain ended an item with %v", err)
				}
			}()
			workers <- w
			<-ctx.Done()
			time.Sleep(20 * time.Second)
			return w.Do(ctx, succeed) // it was already fetched
		}))
		w := <-workers
		s.publish(sdk.Registered, 0, draining)
		for _, want := range []string{"false 1 1 draining, worker:mail has not stopped", "true 1 2 does not stop, worker:mail has not stopped", "true 0 2 drained, "} {
			work, blockers := app.report()
			if got := fmt.Sprintf("%t %d %d %s, %s", work.Drained, work.Running, work.Starts, work.State, blockers); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			time.Sleep(30 * time.Second)
		}
		if err := w.Do(t.Context(), func(context.Context) error { return errBroken }); !errors.Is(err, errLoopReturned) {
			t.Errorf("an item on a drained colour: got %v, want a refusal", err)
		}
	})
}

func TestAbortCancelsItemsAtItsDeadline(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		app, results, began := s.start("b1"), make(chan error, 2), time.Now()
		must(t, Add(app, "mail", func(ctx context.Context, w *Worker) error {
			results <- w.Do(ctx, func(ctx context.Context) error { <-ctx.Done(); return nil })
			results <- w.Do(ctx, func(context.Context) error { return errBroken })
			return nil
		}))
		synctest.Wait()
		s.publish(sdk.Registered, 0, aborted)
		for range 2 {
			if err := <-results; !errors.Is(err, sdk.ErrWithdrawn) || time.Since(began) != 30*time.Second {
				t.Errorf("got %v after %v, want ErrWithdrawn after 30s", err, time.Since(began))
			}
		}
	})
}

func TestFailingLoopIsCountedAndRestarted(t *testing.T) {
	for want, loop := range map[string]func(context.Context, *Worker) error{
		"broken":                func(context.Context, *Worker) error { return errBroken },
		"reach redis://cache":   func(context.Context, *Worker) error { return errors.New("cannot reach redis://:hunter2@cache") },
		"panic: in the loop":    func(context.Context, *Worker) error { panic("in the loop") },
		"the loop has returned": func(context.Context, *Worker) error { return nil },
		"it must block":         func(context.Context, *Worker) error { runtime.Goexit(); return nil },
		"after a failed item": func(ctx context.Context, w *Worker) error {
			return w.Do(ctx, func(context.Context) error { panic("in an item") })
		},
	} {
		withService(t, func(t *testing.T, s *testService) {
			app := s.start("b1")
			s.publish(sdk.Full, 50)
			sdktest.Outcomes(t, app.Client, "shop")
			var calls atomic.Int64
			must(t, Add(app, "mail", func(ctx context.Context, w *Worker) error { calls.Add(1); return loop(ctx, w) }))
			time.Sleep(time.Minute)
			if work, blockers := app.report(); !strings.Contains(work.State, want) || blockers != "" || calls.Load() < 8 || calls.Load() > 16 {
				t.Errorf("got %+v, the blockers %q and %d calls; want %q, none and 8 to 16", work, blockers, calls.Load(), want)
			}
			if got, want := sdktest.Outcomes(t, app.Client, "shop"), fmt.Sprintf("message worker:mail (base) items blue %d/%[1]d", calls.Load()); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			s.publish(sdk.Registered, 0, aborted)
			if work, _ := app.report(); !work.Quiet() {
				t.Errorf("got %+v after an abort, want no work", work)
			}
		})
	}
}

func TestHangingLoopDoesNotBlockTheWayBack(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		app := s.start("b1")
		var calls atomic.Int64
		must(t, Add(app, "mail", func(context.Context, *Worker) error { calls.Add(1); <-t.Context().Done(); return nil }))
		synctest.Wait()
		s.publish(sdk.Registered, 0, draining)
		s.publish(sdk.Full, 100)
		for want := range int64(2) {
			if _, blockers := app.report(); calls.Load() != want+1 || blockers != "" {
				t.Errorf("got %d calls and the blockers %q, want %d and none", calls.Load(), blockers, want+1)
			}
			time.Sleep(hangLimit)
		}
		s.publish(sdk.Registered, 0, aborted)
		time.Sleep(time.Minute)
		if work, blockers := app.report(); work.Drained || work.State != stateHanging || blockers != "" {
			t.Errorf("got %+v and the blockers %q, want a hanging loop and none", work, blockers)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		must(t, app.Shutdown(ctx))
	})
}

func TestShutdownFinishesItemsAndNamesTheRest(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		app, results := s.startUnmanaged(), make(chan error, 2)
		for name, takes := range map[string]time.Duration{"quick": 10 * time.Second, "slow": time.Hour} {
			must(t, Add(app, name, func(ctx context.Context, w *Worker) error {
				results <- w.Do(ctx, func(ctx context.Context) error { pause.For(ctx, takes); return nil })
				return nil
			}))
		}
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
		defer cancel()
		if err := app.Shutdown(ctx); !regexp.MustCompile(`^workers: worker:slow has not stopped \(running items: 1\).*$`).MatchString(fmt.Sprint(err)) {
			t.Errorf("got %v, want the slow worker", err)
		}
		if quick, slow := <-results, <-results; quick != nil || slow == nil {
			t.Errorf("got the results %v and %v, want only the second to fail", quick, slow)
		}
	})
}

func TestRefreshSucceedsBeforeTheFirstShare(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		app := s.start("b1")
		var isBroken atomic.Bool
		var loads atomic.Int64
		s.publish(sdk.Full, 50)
		must(t, Refresh(app, "prices", time.Minute, func(context.Context) error {
			if isBroken.Load() {
				return errBroken
			}
			loads.Add(1)
			return nil
		}))
		expect := func(after time.Duration, wantLoads int64, wantBlockers string) {
			t.Helper()
			time.Sleep(after)
			if _, blockers := app.report(); loads.Load() != wantLoads || blockers != wantBlockers {
				t.Fatalf("got %d loads and the blockers %q, want %d and %q", loads.Load(), blockers, wantLoads, wantBlockers)
			}
		}
		const waits = "worker:prices has not succeeded yet"
		expect(90*time.Second, 2, "")
		s.publish(sdk.Out, 0)
		expect(5*time.Minute, 2, "")
		isBroken.Store(true)
		s.publish(sdk.Registered, 0, onStandby)
		expect(5*time.Minute, 2, waits)
		isBroken.Store(false)
		expect(10*time.Second, 3, "")

		s.publish(sdk.Out, 0)
		isBroken.Store(true)
		s.publish(sdk.Registered, 0, onStandby, func(ch *sdk.Channel) { ch.Release.Back = true })
		expect(9*time.Second, 3, waits)
		expect(time.Second, 3, "")
	})
}

func TestErrorOfAnItemStaysInTheProcess(t *testing.T) {
	withService(t, func(t *testing.T, s *testService) {
		app := s.start("b1")
		s.publish(sdk.Full, 50)
		must(t, Add(app, "mail", func(ctx context.Context, w *Worker) error {
			err := w.Do(ctx, func(context.Context) error { return errors.New("no user marked7secret") })
			_ = w.Do(ctx, succeed)
			return errors.New("consume: " + err.Error())
		}))
		time.Sleep(time.Minute)
		synctest.Wait()
		report, err := json.Marshal(app.State())
		must(t, err)
		if text := string(report); strings.Contains(text, "marked7secret") || !strings.Contains(text, "after a failed item") {
			t.Errorf("got the report %s, want the failure without its text", text)
		}
	})
}
