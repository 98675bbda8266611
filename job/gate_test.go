package job

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// TestGate covers a program that has its own scheduler.
func TestGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.source.SetError(errors.New("no connection"))
		client := w.client("own", sdk.Blue)
		gate := NewGate(tracing.New(client), "report")
		var ran atomic.Int64
		var colors string
		run := gate.Func(func(ctx context.Context) error {
			ran.Add(1)
			colors = tracing.FromContext(ctx).Text()
			time.Sleep(time.Minute)
			panic("odd")
		})
		run() // before the rules were read
		if err := gate.Open(); !errors.Is(err, ErrClosed) {
			t.Errorf("before the rules were read: %v", err)
		}
		w.source.SetError(nil)
		time.Sleep(time.Second) // until the client has read the rules again
		go run()
		synctest.Wait()
		if d := tracing.FromContext(t.Context()); d != nil || ran.Load() != 1 || colors == "" {
			t.Errorf("ran %d times, with decisions %q", ran.Load(), colors)
		}
		if n := client.Activity().Counter("shop").InFlight(sdk.Blue); n != 1 {
			t.Errorf("%d blue requests are in flight", n)
		}
		w.publishStages(sdk.Registered, sdk.Full)
		work := func() sdk.Work { return gatePart{gate}.Work(client.Rules().Channel("shop"))[0] }
		if got := work(); !got.Drained || got.Running != 1 || got.State != string(Draining) {
			t.Errorf("while it runs on the drained colour, the report is %+v", got)
		}
		run()
		time.Sleep(time.Minute + time.Second)
		if got := work(); ran.Load() != 1 || !got.Quiet() || got.Starts != 1 || got.State != string(Drained) {
			t.Errorf("ran %d times, the report is %+v", ran.Load(), got)
		}
		if err := client.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// The gate health gets the runs that fail or panic, but not those that were stopped or skipped.
func TestFailedRunsAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := newTestService(t).client("own", sdk.Blue)
		gate := NewGate(tracing.New(client), "report")
		synctest.Wait()
		sdktest.Outcomes(t, client, "shop")
		gate.Func(func(context.Context) error { return ErrSkipped })()
		if got := sdktest.Outcomes(t, client, "shop"); got != "" {
			t.Errorf("got %q for a run that another process has taken, want nothing", got)
		}
		stopped, stop := context.WithCancel(t.Context())
		stop()
		_ = gate.runAsRequest(stopped, "", nil, func(ctx context.Context) error { return ctx.Err() })
		gate.Func(func(context.Context) error { return nil })()
		gate.Func(func(context.Context) error { return errors.New("no file") })()
		gate.Func(func(context.Context) error { panic("odd") })()
		if got := client.Activity().Counter("shop").Failures(sdk.Blue); got != 2 {
			t.Errorf("got %d failures, want 2", got)
		}
		if got := sdktest.Outcomes(t, client, "shop"); !strings.HasPrefix(got, "job report blue ") {
			t.Errorf("got %q, want the runs of the job report", got)
		}
		sdktest.Shutdown(t, client)
	})
}

// TestManyIdleJobsDrainImmediately checks that hundreds of idle jobs close as soon as the process knows the rules.
func TestManyIdleJobsDrainImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		client := w.client("b1", sdk.Blue)
		tracer := tracing.New(client)
		jobs := make([]*Job, soak.Pick(200, 1000))
		for i := range jobs {
			var err error
			jobs[i], err = New(tracer, "job"+strconv.Itoa(i), Cron("0 0 1 1 *"), 1, func(context.Context, Shard) error { return nil })
			if err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		time.Sleep(time.Minute)
		published := time.Now()
		w.publishStages(sdk.Registered, sdk.Full)
		for _, j := range jobs {
			if s := j.Status(); s.State != Drained {
				t.Fatalf("%s is %+v, %v after the rules", s.Job, s, time.Since(published))
			}
		}
		if err := client.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestShutdownWaitsAndStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		p := w.start("b1", sdk.Blue, everyMinute, 2)
		w.setRunDuration(time.Hour)
		time.Sleep(90 * time.Second)
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		if err := p.client.Shutdown(ctx); err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took < 10*time.Second || took > 30*time.Second {
			t.Errorf("items that do not end were stopped after %v", took)
		}
		for i := range 2 {
			text, _ := w.sharedCoordinator.Load(t.Context(), ItemDataID("order", "settle", i))
			if c, err := parseClaim(text); err != nil || c.Running {
				t.Errorf("claim %d after the shutdown: %+v, %v", i, c, err)
			}
		}
	})
}

// TestWithoutClaims checks that a colour is drained even if no claims are written.
func TestWithoutClaims(t *testing.T) {
	withCluster(t, 4, func(t *testing.T, w *testService) {
		time.Sleep(5 * time.Minute)
		if n := w.countWrites(); n > 3 {
			t.Errorf("%d documents written", n)
		}
		w.publishStages(sdk.Registered, sdk.Full)
		from := time.Now()
		time.Sleep(5 * time.Minute)
		if n := len(w.startedRuns(from, sdk.Blue)); n > 0 {
			t.Errorf("%d starts on the drained colour", n)
		}
		w.expectRuns(everyMinute, 4, from, time.Now().Add(-5*time.Second))
	}, WithoutClaims())
}

// TestShutdownWaitsForWorkInGate checks that a shutdown waits for the work behind a gate until its
// deadline.
func TestShutdownWaitsForWorkInGate(t *testing.T) {
	for _, tt := range []struct {
		limit time.Duration
		ends  bool
	}{{10 * time.Second, false}, {10 * time.Minute, true}} {
		synctest.Test(t, func(t *testing.T) {
			client := newTestService(t).client("own", sdk.Blue)
			if err := client.WaitLoaded(t.Context()); err != nil {
				t.Fatal(err)
			}
			gate := NewGate(tracing.New(client), "report")
			go gate.Func(func(context.Context) error {
				time.Sleep(time.Minute)
				return nil
			})()
			synctest.Wait()
			ctx, cancel := context.WithTimeout(t.Context(), tt.limit)
			defer cancel()
			began := time.Now()
			err := client.Shutdown(ctx)
			if took := time.Since(began); tt.ends != (err == nil) || tt.ends != (took >= time.Minute) {
				t.Errorf("with %v the shutdown took %v: %v", tt.limit, took, err)
			}
			time.Sleep(time.Minute)
		})
	}
}

func TestRunStartedBeforeReleaseCountsAsInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		idle := w.channel(sdk.Full, sdk.Full)
		idle.State = sdk.Idle
		document, err := idle.Document()
		if err != nil {
			t.Fatal(err)
		}
		w.source.Put(sdk.ChannelDataID("shop"), document)
		client := w.client("b1", sdk.Blue)
		defer sdktest.Shutdown(t, client)
		synctest.Wait()
		var got sdk.ChannelReport
		NewGate(tracing.New(client), "report").Func(func(context.Context) error {
			w.publishStages(sdk.Registered, sdk.Full)
			got = client.State().Channels[0]
			return nil
		})()
		if got.InFlight.Blue != 1 || strings.Join(got.Tasks, ",") != "job report" {
			t.Errorf("got %+v in flight with the names %q, want 1 blue with job report", got.InFlight, got.Tasks)
		}
	})
}
