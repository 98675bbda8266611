package sdk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
)

// shutdownFixture records the order in which parts are stopped, and their deadlines.
type shutdownFixture struct {
	client     *Client
	startedAt  time.Time
	mu         sync.Mutex
	order      []string
	timeLimits map[string]time.Duration // from the start of the shutdown to the part's deadline
}

func newShutdownFixture(t *testing.T, opts ...Option) *shutdownFixture {
	t.Helper()
	w := newTestClient(t, channel())
	s := &shutdownFixture{client: w.start(opts...), timeLimits: map[string]time.Duration{}}
	synctest.Wait()
	return s
}

func (s *shutdownFixture) hook(phase Phase, name string, stop func(context.Context) error) {
	s.client.OnShutdown(phase, name, func(ctx context.Context) error {
		s.mu.Lock()
		s.order = append(s.order, name)
		if deadline, ok := ctx.Deadline(); ok {
			s.timeLimits[name] = deadline.Sub(s.startedAt)
		}
		s.mu.Unlock()
		return stop(ctx)
	})
}

func (s *shutdownFixture) shutdown(t *testing.T, limit time.Duration) (time.Duration, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	s.startedAt = time.Now()
	err := s.client.Shutdown(ctx)
	return time.Since(s.startedAt), err
}

func succeedingHook(context.Context) error { return nil }

func contextBoundHook(ctx context.Context) error {
	<-ctx.Done()
	return context.Cause(ctx)
}

// hangingHook returns a hook that ignores its context and blocks until the test ends.
func hangingHook(t *testing.T) func(context.Context) error {
	t.Helper()
	end := make(chan struct{})
	t.Cleanup(func() { close(end) })
	return func(context.Context) error { <-end; return nil }
}

// One part never returns, one panics, and one uses all of its time. Each later part is still
// stopped and has time left.
func TestShutdownSurvivesFailingParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShutdownFixture(t)
		s.hook(StopJobs, "jobs", hangingHook(t))
		s.hook(StopMessages, "messages", func(context.Context) error { panic("boom") })
		s.hook(StopRPC, "calls", contextBoundHook)
		s.hook(StopRPC, "registry", contextBoundHook)
		s.hook(StopClients, "nacos", succeedingHook)
		took, err := s.shutdown(t, time.Minute)
		if want := []string{"jobs", "messages", "registry", "calls", "nacos"}; !slices.Equal(s.order, want) {
			t.Errorf("order %q, want %q", s.order, want)
		}
		for _, want := range []string{"jobs: did not stop in time", "messages: panic: boom", "registry: context deadline exceeded", "calls: context deadline exceeded"} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("error %v lacks %q", err, want)
			}
		}
		if got, want := s.timeLimits["jobs"], 40*time.Second; got != want { // 5 s are reserved for each of the four parts after it
			t.Errorf("jobs had %v, want %v", got, want)
		}
		if s.timeLimits["calls"] <= s.timeLimits["registry"] || s.timeLimits["nacos"] != time.Minute || took > time.Minute {
			t.Errorf("deadlines after %v, over after %v; want each later than the one before", s.timeLimits, took)
		}
	})
}

func TestJobsAndConsumersStopTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShutdownFixture(t)
		began := map[string]time.Duration{}
		add := func(phase Phase, name string, takes time.Duration) {
			s.hook(phase, name, func(context.Context) error {
				s.mu.Lock()
				began[name] = time.Since(s.startedAt)
				s.mu.Unlock()
				time.Sleep(takes)
				return nil
			})
		}
		want := map[string]time.Duration{
			"old registry": 0, "second hook": 2 * time.Second, "after jobs": 8 * time.Second, "after consumers": 9 * time.Second, "registry": 9 * time.Second,
		}
		add(StopMessages, "after consumers", 0)
		add(StopJobs, "after jobs", 0)
		for i := range 10 {
			job, consumer := fmt.Sprint("job ", i), fmt.Sprint("consumer ", i)
			add(stopphase.Jobs, job, 8*time.Second)
			add(stopphase.Messages, consumer, 9*time.Second)
			want[job], want[consumer] = 0, 0
		}
		add(StopJobs, "second hook", time.Second)
		add(StopJobs, "old registry", 2*time.Second)
		add(stopphase.Deregister, "registry", 0)
		if took, err := s.shutdown(t, 25*time.Second); err != nil || took != 9*time.Second {
			t.Errorf("got %v after %v, want no error after 9s", err, took)
		}
		if !maps.Equal(began, want) {
			t.Errorf("the hooks began after %v, want %v", began, want)
		}
		if job, consumer := s.timeLimits["job 0"], s.timeLimits["consumer 0"]; job != 12500*time.Millisecond || consumer != job {
			t.Errorf("a job had %v and a consumer %v, want half of the limit for both", job, consumer)
		}
	})
}

func TestShutdownTimeIsShared(t *testing.T) {
	for _, c := range []struct {
		left  time.Duration
		later int
		want  time.Duration
	}{
		{30 * time.Second, 0, 30 * time.Second},
		{30 * time.Second, 1, 25 * time.Second},
		{30 * time.Second, 2, 20 * time.Second},
		{30 * time.Second, 5, 15 * time.Second},
		{4 * time.Second, 1, 2 * time.Second},
		{-time.Second, 0, -time.Second},
	} {
		if got := hookTimeLimit(c.left, c.later); got != c.want {
			t.Errorf("allotted(%v, %d) = %v, want %v", c.left, c.later, got, c.want)
		}
	}
}

// Shutdown stops every part, even if no time is left.
func TestShutdownRunsAllHooksAfterDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShutdownFixture(t)
		s.hook(StopJobs, "jobs", contextBoundHook)
		s.hook(StopRPC, "rpc", hangingHook(t))
		s.hook(StopClients, "clients", succeedingHook)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		began := time.Now()
		err := s.client.Shutdown(ctx)
		if want := []string{"jobs", "rpc", "clients"}; !slices.Equal(s.order, want) {
			t.Errorf("order %q, want %q", s.order, want)
		}
		if took := time.Since(began); took > time.Second || err == nil {
			t.Errorf("Shutdown = %v after %v, want errors within a second", err, took)
		}
	})
}

// Shutdown also runs hooks that are registered for a phase that is already over.
func TestShutdownRunsLateHooks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShutdownFixture(t)
		s.hook(StopRPC, "rpc", func(context.Context) error {
			s.hook(StopJobs, "job", succeedingHook)
			s.hook(stopphase.Messages, "consumer", succeedingHook)
			s.hook(StopClients, "client", succeedingHook)
			return nil
		})
		if _, err := s.shutdown(t, time.Minute); err != nil {
			t.Error(err)
		}
		slices.Sort(s.order[1:3]) // they run concurrently
		if want := []string{"rpc", "consumer", "job", "client"}; !slices.Equal(s.order, want) {
			t.Errorf("order %q, want %q", s.order, want)
		}
	})
}

// A second Shutdown does not return before the first. Otherwise main could return and end the
// process.
func TestSecondShutdownWaitsForFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShutdownFixture(t)
		boom := errors.New("boom")
		s.hook(StopRPC, "rpc", func(context.Context) error { time.Sleep(3 * time.Second); return boom })
		s.startedAt = time.Now()
		go func() { _ = s.client.Shutdown(context.Background()) }()
		synctest.Wait()
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := s.client.Shutdown(impatient); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Shutdown with 1 s = %v, want its own deadline", err)
		}
		if err := s.client.Shutdown(t.Context()); !errors.Is(err, boom) || time.Since(s.startedAt) != 3*time.Second {
			t.Errorf("second Shutdown = %v after %v, want boom after 3 s", err, time.Since(s.startedAt))
		}
	})
}

// A subscriber that never returns does not prevent connections from being closed.
func TestHangingSubscriberDoesNotBlockShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShutdownFixture(t)
		stuck := hangingHook(t)
		s.client.Subscribe(func(*Rules) { _ = stuck(context.Background()) })
		synctest.Wait()
		s.hook(StopClients, "nacos", succeedingHook)
		took, err := s.shutdown(t, 30*time.Second)
		if err == nil || !strings.Contains(err.Error(), "rules: did not stop in time") || !slices.Equal(s.order, []string{"nacos"}) {
			t.Errorf("Shutdown = %v, ran %q", err, s.order)
		}
		if took > 30*time.Second {
			t.Errorf("took %v", took)
		}
	})
}

func TestRunReturnsWhyItsContextEnded(t *testing.T) {
	taken := errors.New("serve: port taken")
	for _, cause := range []error{nil, taken} {
		c := newRealTimeClient(t)
		ran := false
		c.OnShutdown(StopRPC, "rpc", func(ctx context.Context) error {
			if deadline, _ := ctx.Deadline(); time.Until(deadline) <= 0 {
				t.Error("no time to stop in")
			}
			ran = true
			return nil
		})
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(cause)
		if err := c.Run(ctx, time.Minute); !errors.Is(err, cause) {
			t.Errorf("Run = %v, want %v", err, cause)
		}
		if !ran {
			t.Error("nothing was stopped")
		}
	}
}

// newRealTimeClient returns a client that follows rules in real time. Signals do not reach a synctest
// bubble.
func newRealTimeClient(t *testing.T) *Client {
	t.Helper()
	source, err := NewMemorySource(channel())
	if err != nil {
		t.Fatal(err)
	}
	c, err := NewClient(blueOrderIdentity, source, WithLastGoodFile(""), WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestRunStopsAtASignal(t *testing.T) {
	c := newRealTimeClient(t)
	// A signal that arrives before or after Run must not end the test.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	done := make(chan error, 1)
	go func() { done <- c.Run(context.Background(), time.Minute) }()
	resend := time.NewTicker(10 * time.Millisecond)
	defer resend.Stop()
	for {
		self, err := os.FindProcess(os.Getpid())
		if err != nil {
			t.Fatal(err)
		}
		if err := self.Signal(syscall.SIGTERM); err != nil {
			t.Skip("no signals here: ", err)
		}
		select {
		case err := <-done:
			if err != nil {
				t.Errorf("Run = %v", err)
			}
			return
		case <-resend.C:
		case <-t.Context().Done():
			t.Fatal("Run did not return")
		}
	}
}

func TestServersStopInOrderAndUseTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShutdownFixture(t)
		draining := s.client.Draining()
		for range 3 {
			s.hook(stopphase.Deregister, "registry", func(context.Context) error { <-draining; time.Sleep(time.Second); return nil })
			s.hook(StopClients, "client", succeedingHook)
		}
		s.hook(stopphase.Entries, "entry", succeedingHook)
		s.hook(stopphase.HTTP, "http", succeedingHook)
		s.hook(StopRPC, "grpc", func(context.Context) error { time.Sleep(21 * time.Second); return nil })
		if took, err := s.shutdown(t, 25*time.Second); err != nil || took != 22*time.Second {
			t.Errorf("got %v after %v, want no error after 22s", err, took)
		}
		if got, want := slices.Compact(s.order), []string{"registry", "entry", "http", "grpc", "client"}; !slices.Equal(got, want) {
			t.Errorf("order %q, want %q", got, want)
		}
	})
}
