// Defect: the graceful shutdown of dubbo-go v3.3.3 waits only 6 s for running calls, and then
// closes the connections that these calls use for their own calls.
//
// Workaround: Shutdown first runs the same steps itself, and waits for running calls as long as its
// context allows.
//
// Obsolete when: dubbo-go waits for the running calls of a provider after it refuses new ones, up
// to the total time of its shutdown.

package workaround

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// Shutdown stops dubbo-go after the running calls have finished.
type Shutdown struct {
	Settings          *global.ShutdownConfig
	RunningHandlers   *atomic.Int64 // number of running handlers
	HasBackgroundWork func() bool   // reports whether work runs that may still call other services; may be nil
	BeforeDubbo       func()        // runs when the calls have finished
	Log               *slog.Logger
}

// NotifyCallers makes dubbo-go's protocols notify the connected callers that this process stops.
// dubbo-go's own shutdown repeats this.
func (s *Shutdown) NotifyCallers(ctx context.Context) {
	s.Settings.Closing.Store(true)
	ctx, cancel := context.WithTimeout(ctx, parseDurationOrDefault(s.Settings.NotifyTimeout, 5*time.Second))
	defer cancel()
	var wg sync.WaitGroup
	for _, tell := range extension.GracefulShutdownCallbacks() {
		wg.Go(func() {
			defer func() { _ = recover() }() // dubbo-go logs the panic when it repeats the notification
			_ = tell(ctx)
		})
	}
	wg.Wait()
}

// Run stops dubbo-go in these steps:
//
//	callers notice          new calls are served during this time
//	calls become rare       no call for a while, or the limit of this step is reached
//	new calls are refused   and running calls finish, then the work that they have left behind
//	dubbo-go shuts down     connections and background calls end
//
// The first two steps end early if the last two would otherwise have less than [ClosingReserve]. A health
// check that a caller keeps open does not count as a call. The error contains the number of calls that
// still run.
func (s *Shutdown) Run(ctx context.Context) error {
	set := s.Settings
	s.serveLastCalls(ctx)
	set.RejectRequest.Store(true)
	err := s.AwaitHandlers(ctx)
	if s.HasBackgroundWork != nil {
		s.await(ctx, timeLeftMinusReserve(ctx, dubboShutdownReserve), func() bool { return !s.HasBackgroundWork() })
	}
	set.ConsumerUpdateWaitTime, set.OfflineRequestWindowTimeout = "0s", "0s"
	s.BeforeDubbo()
	if err := graceful_shutdown.Shutdown(ctx); err != nil && ctx.Err() == nil {
		// The error contains a panic in dubbo-go if a service is still being registered.
		s.Log.Warn("bluegreen: dubbo-go ended its shutdown early", "error", err)
	}
	return err
}

// ServingTime returns how long a stopping provider accepts new calls at most, by its settings.
func ServingTime(set *global.ShutdownConfig) time.Duration {
	return parseDurationOrDefault(set.ConsumerUpdateWaitTime, defaultStepTime) + max(0, parseDurationOrDefault(set.StepTimeout, defaultStepTime))
}

// serveLastCalls blocks until the callers have noticed the stop, and calls have become rare.
func (s *Shutdown) serveLastCalls(ctx context.Context) {
	set := s.Settings
	ctx, cancel := context.WithTimeout(ctx, timeLeftMinusReserve(ctx, ClosingReserve))
	defer cancel()
	pause.For(ctx, parseDurationOrDefault(set.ConsumerUpdateWaitTime, defaultStepTime))
	s.await(ctx, parseDurationOrDefault(set.StepTimeout, defaultStepTime), func() bool {
		quiet := time.Since(set.ProviderLastReceivedRequestTime.Load())
		return s.RunningHandlers.Load() == 0 && quiet >= parseDurationOrDefault(set.OfflineRequestWindowTimeout, defaultStepTime)
	})
}

const (
	// defaultStepTime is dubbo-go's default for each of its waits.
	defaultStepTime = 3 * time.Second

	// ClosingReserve is the part of the time in which no new calls are served. A call with dubbo-go's default
	// timeout can end in it.
	ClosingReserve = 3*time.Second + dubboShutdownReserve

	// dubboShutdownReserve is the part of the time that is kept for dubbo-go's own shutdown.
	dubboShutdownReserve = time.Second

	// responseFlushDelay is the time for sending the last response: a handler ends before its result is written.
	responseFlushDelay = 200 * time.Millisecond
)

// AwaitHandlers waits for the running handlers. If time runs out, the error contains the number of calls
// that still run.
func (s *Shutdown) AwaitHandlers(ctx context.Context) error {
	if s.RunningHandlers.Load() == 0 {
		return nil
	}
	s.await(ctx, timeLeftMinusReserve(ctx, dubboShutdownReserve), func() bool { return s.RunningHandlers.Load() == 0 })
	if left := s.RunningHandlers.Load(); left > 0 {
		return fmt.Errorf("%d calls are still running", left)
	}
	pause.For(ctx, responseFlushDelay)
	return nil
}

// timeLeftMinusReserve returns the time until the deadline of ctx, minus a reserve.
func timeLeftMinusReserve(ctx context.Context, reserve time.Duration) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return time.Duration(1<<63 - 1)
	}
	left := time.Until(deadline)
	return left - min(reserve, left/2)
}

// await blocks until done returns true, at most for the limit.
func (s *Shutdown) await(ctx context.Context, limit time.Duration, done func() bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for !done() {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// parseDurationOrDefault parses a duration like dubbo-go does, with a default for an invalid text.
func parseDurationOrDefault(text string, otherwise time.Duration) time.Duration {
	d, err := time.ParseDuration(text)
	if err != nil {
		return otherwise
	}
	return d
}
