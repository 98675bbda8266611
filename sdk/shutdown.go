package sdk

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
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

// phaseOrder lists the phases as they run. Their numeric values are released and do not give the order.
var phaseOrder = []Phase{
	StopJobs, StopMessages, stopphase.Deregister, stopphase.Entries, stopphase.HTTP, StopRPC, StopConnections, stopphase.Background, StopClients,
}

// awaitedIn has the phases whose hooks begin at once, each with the phase that waits for them.
var awaitedIn = map[Phase]Phase{stopphase.Jobs: StopJobs, stopphase.Messages: StopMessages}

func (p Phase) order() int { return slices.Index(phaseOrder, p) }

// isConcurrent reports whether the hooks of the phase run at the same time.
func (p Phase) isConcurrent() bool { return p < 0 }

// finishesRequests reports whether the hooks of the phase wait for running requests.
func (p Phase) finishesRequests() bool {
	return p.order() >= Phase(stopphase.Entries).order() && p != StopClients
}

type shutdownHook struct {
	phase  Phase
	name   string
	stop   func(context.Context) error
	result chan error // nil unless the hook has begun before its turn
}

// OnShutdown registers a function that Shutdown runs in the phase. Within a phase, the function
// that was registered last runs first. A function that is registered while Shutdown runs is still
// called. After that, it is never called.
//
// The jobs and consumers of the SDK take no more work from the start of Shutdown. Workers continue
// while a job runs. Each of them has finished before the functions run that follow it in this order.
//
// If other functions follow, the context passed to stop ends before that of Shutdown. stop should
// return by then. Errors contain the name.
func (c *Client) OnShutdown(phase Phase, name string, stop func(context.Context) error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shutdownHooks = append(c.shutdownHooks, shutdownHook{phase: phase, name: name, stop: stop})
}

// Shutdown stops all parts of the process in order: all jobs and consumers together, registrations,
// HTTP servers, RPC, background work, the final agent report, subscriptions, connections. It closes
// [Client.Draining] before it removes the registrations. It waits for each part and continues after
// an error, a panic or a part that takes too long. It returns all errors joined.
//
// If ctx has a deadline, Shutdown reserves time for the parts that follow: 5 s for each, or half
// of the remaining time if that is less. Servers leave only 2 s for all of them, so that running
// requests can use the rest. Unused time passes to the next part. If a part does not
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
	errs := c.runHooks(ctx, StopMessages)
	c.announceStop()
	errs = append(errs, c.runHooks(ctx, stopphase.Background)...)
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
		c.beginEarlyHooks(ctx)
		hooks, later := c.nextHooks(last)
		if len(hooks) == 0 {
			return errs
		}
		results := make([]error, len(hooks))
		var wg sync.WaitGroup
		for i, h := range hooks {
			if h.result != nil {
				results[i] = <-h.result
			} else {
				wg.Go(func() { results[i] = c.runHookWithLimit(ctx, h, later) })
			}
		}
		wg.Wait()
		errs = append(errs, results...)
	}
}

// beginEarlyHooks begins the hooks of jobs and consumers, all with the same time limit. Each keeps its place in the
// list, where runHooks waits for its result.
func (c *Client) beginEarlyHooks(ctx context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	later := countLaterHooks(c.shutdownHooks)
	for i, h := range c.shutdownHooks {
		if phase, isEarly := awaitedIn[h.phase]; isEarly {
			h.phase, h.result = phase, make(chan error, 1)
			c.shutdownHooks[i] = h
			go func() { h.result <- c.runHookWithLimit(ctx, h, later) }()
		}
	}
}

// countLaterHooks returns how many of the hooks need time of their own.
func countLaterHooks(hooks []shutdownHook) (n int) {
	for _, h := range hooks {
		if _, isEarly := awaitedIn[h.phase]; !isEarly && h.result == nil {
			n++
		}
	}
	return n
}

// nextHooks removes and returns the hooks that run next, and returns how many hooks need time after them.
func (c *Client) nextHooks(last Phase) (next []shutdownHook, later int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, phase := range phaseOrder[:last.order()+1] {
		for i := len(c.shutdownHooks) - 1; i >= 0 && (len(next) == 0 || phase.isConcurrent()); i-- {
			if c.shutdownHooks[i].phase == phase {
				next = append(next, c.shutdownHooks[i])
				c.shutdownHooks = slices.Delete(c.shutdownHooks, i, i+1)
			}
		}
		if len(next) > 0 {
			break
		}
	}
	return next, countLaterHooks(c.shutdownHooks)
}

func (c *Client) remainingHookCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return countLaterHooks(c.shutdownHooks)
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
		left := time.Until(deadline)
		limit := hookTimeLimit(left, later)
		if h.phase.finishesRequests() {
			limit = max(limit, left-stopphase.TimeAfterServers)
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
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
