package sdk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"syscall"
	"time"
)

// Phase is the phase of [Client.Shutdown] in which a hook runs.
type Phase int

// The phases of a shutdown, in this order, except StopConnections.
const (
	StopJobs     Phase = iota // close job gates, finish running shards
	StopMessages              // leave consumer groups
	StopRPC                   // deregister, finish calls
	StopClients               // close connections

	StopConnections // end connections that HTTP handlers have taken over; runs between StopRPC and StopClients
)

// order returns the position of the phase in a shutdown. The numeric values of the phases are
// released and must not change, so the value of StopConnections does not give its position.
func (p Phase) order() int {
	if p == StopConnections {
		return 2*int(StopRPC) + 1
	}
	return 2 * int(p)
}

type shutdownHook struct {
	phase Phase
	name  string
	stop  func(context.Context) error
}

// OnShutdown registers a function that Shutdown runs in the phase. Within a phase, the function
// that was registered last runs first. A function that is registered while Shutdown runs is still
// called. After that, it is never called.
//
// If other functions follow, the context passed to stop ends before that of Shutdown. stop should
// return by then. Errors contain the name.
func (c *Client) OnShutdown(phase Phase, name string, stop func(context.Context) error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shutdownHooks = append(c.shutdownHooks, shutdownHook{phase, name, stop})
}

// Run blocks until SIGTERM, SIGINT or the end of ctx, and then calls Shutdown with the time
// limit. A second signal ends the process immediately. The limit must be shorter than the time
// after which the platform kills the process: terminationGracePeriodSeconds in Kubernetes.
//
// Run returns the error of Shutdown, joined with the cause of ctx, unless that is
// [context.Canceled]. If the program has a server that may fail, run that in a goroutine:
//
//	ctx, cancel := context.WithCancelCause(context.Background())
//	go func() { cancel(server.Serve()) }()
//	return client.Run(ctx, 25*time.Second)
func (c *Client) Run(ctx context.Context, limit time.Duration) error {
	told, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	<-told.Done()
	stop() // from here on, a signal has its default effect
	var cause error
	if ctx.Err() != nil {
		if cause = context.Cause(ctx); errors.Is(cause, context.Canceled) {
			cause = nil
		}
	}
	c.cfg.logger.Info("bluegreen: stopping", "limit", limit)
	down, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	return errors.Join(cause, c.Shutdown(down))
}

// Shutdown stops all parts of the process in order: jobs, messages, RPC, the final agent report,
// subscriptions, connections. It waits for each part and continues after an error, a panic or a
// part that takes too long. It returns all errors joined.
//
// If ctx has a deadline, Shutdown reserves time for the parts that follow: 5 s for each, or half
// of the remaining time if that is less. Unused time passes to the next part. If a part does not
// return in time, Shutdown continues while the part still runs.
//
// Further calls wait for the first call and return its result.
func (c *Client) Shutdown(ctx context.Context) error {
	c.mu.Lock()
	first := !c.isShuttingDown
	c.isShuttingDown = true
	c.mu.Unlock()
	if !first {
		select {
		case <-c.stopped:
			return c.stopErr
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	c.stopErr = c.shutdown(ctx)
	close(c.stopped)
	return c.stopErr
}

func (c *Client) shutdown(ctx context.Context) error {
	close(c.shutdownStarted)
	c.reportSignal.Notify()
	errs := c.runHooks(ctx, StopConnections)
	c.awaitFinalReport(ctx)
	c.recordExit(ctx) // before the report is withdrawn
	errs = append(errs, c.runHookWithLimit(ctx, shutdownHook{name: "rules", stop: c.stopLoops}, c.remainingHookCount()+1))
	if c.cfg.reporter != nil {
		errs = append(errs, c.runHookWithLimit(ctx, shutdownHook{name: "report", stop: c.cfg.reporter.Close}, c.remainingHookCount()))
	}
	return errors.Join(append(errs, c.runHooks(ctx, StopClients)...)...)
}

// stopLoops stops the client's own goroutines.
func (c *Client) stopLoops(context.Context) error {
	c.cancel()
	c.wg.Wait()
	c.endSubscriptions()
	return nil
}

// finalReportTimeout is how long Shutdown waits until the final report has been sent.
const finalReportTimeout = time.Second

// awaitFinalReport blocks until the final report has been sent, so that control does not consider the
// process lost.
func (c *Client) awaitFinalReport(ctx context.Context) {
	if c.cfg.reporter == nil || c.Rules().Origin() == NotLoaded {
		return
	}
	limit := time.NewTimer(finalReportTimeout)
	defer limit.Stop()
	select {
	case <-c.finalReportSent:
	case <-limit.C:
	case <-ctx.Done():
	}
}

// runHooks runs the registered hooks in order, up to and including the phase.
func (c *Client) runHooks(ctx context.Context, last Phase) (errs []error) {
	for {
		next, later, ok := c.nextHook(last)
		if !ok {
			return errs
		}
		errs = append(errs, c.runHookWithLimit(ctx, next, later))
	}
}

// nextHook removes and returns the next hook to run, and returns how many hooks remain.
func (c *Client) nextHook(last Phase) (next shutdownHook, later int, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := -1
	for i, h := range c.shutdownHooks {
		if h.phase.order() <= last.order() && (at < 0 || h.phase.order() <= c.shutdownHooks[at].phase.order()) {
			at = i
		}
	}
	if at < 0 {
		return shutdownHook{}, 0, false
	}
	next = c.shutdownHooks[at]
	c.shutdownHooks = slices.Delete(c.shutdownHooks, at, at+1)
	return next, len(c.shutdownHooks), true
}

func (c *Client) remainingHookCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.shutdownHooks)
}

const (
	// hookTimeReserve is the maximum time that a part leaves for each part after it.
	hookTimeReserve = 5 * time.Second

	// shutdownGrace is how long Shutdown waits for a part after its deadline, so that the part can
	// return an error that lists its unfinished work.
	shutdownGrace = 200 * time.Millisecond
)

// hookTimeLimit returns how much of the remaining time a part may use if further parts follow.
func hookTimeLimit(left time.Duration, later int) time.Duration {
	return left - max(0, min(left/2, time.Duration(later)*hookTimeReserve))
}

// runHookWithLimit runs one part of the shutdown within its time limit.
func (c *Client) runHookWithLimit(ctx context.Context, h shutdownHook, later int) error {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, hookTimeLimit(time.Until(deadline), later))
		defer cancel()
	}
	done := make(chan error, 1)
	go func() { done <- c.runHook(ctx, h) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	late := time.NewTimer(shutdownGrace)
	defer late.Stop()
	select {
	case err := <-done:
		return err
	case <-late.C:
		return fmt.Errorf("%s: did not stop in time: %w", h.name, context.Cause(ctx))
	}
}

// runHook runs one part, recovers a panic, and adds the part's name to the error.
func (c *Client) runHook(ctx context.Context, h shutdownHook) (err error) {
	defer func() {
		if p := recover(); p != nil {
			c.stats.panics.Add(1)
			c.cfg.logger.Error("bluegreen: panic while stopping "+h.name, "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("%s: panic: %v", h.name, p)
		}
	}()
	if err := h.stop(ctx); err != nil {
		return fmt.Errorf("%s: %w", h.name, err)
	}
	return nil
}
