package sdk

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// Run blocks until SIGTERM, SIGINT or the end of ctx, and then calls Shutdown with the time
// limit. A second signal ends the process immediately. The limit must be shorter than the time
// after which the platform kills the process: terminationGracePeriodSeconds in Kubernetes.
//
// Run also stops a process that cannot work, such as one whose registration Nacos has never accepted
// because of a wrong password, and returns that cause.
//
// If the goroutine of main does not call Run, the program may never learn of the signal. Run then
// repeats the signal one second after the limit.
//
// Run returns the error of Shutdown, joined with the cause of ctx, unless that is
// [context.Canceled]. If the program has a server that may fail, run that in a goroutine:
//
//	ctx, cancel := context.WithCancelCause(context.Background())
//	go func() { cancel(server.Serve()) }()
//	return client.Run(ctx, 25*time.Second)
func (c *Client) Run(ctx context.Context, limit time.Duration) error {
	if isMainGoroutine() {
		c.isMainWaiting.Store(true)
	}
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	failure := c.process.Failure()
	defer context.AfterFunc(failure, func() { end(context.Cause(failure)) })()
	defer time.AfterFunc(c.cfg.startTimeout, c.waiveRulesWithoutSource).Stop()
	told, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	c.process.Readiness.EndWarmUp()
	c.probeUntilReady(told)
	<-told.Done()
	stop() // from here on, a signal has its default effect
	var cause error
	if ctx.Err() != nil {
		if cause = context.Cause(ctx); errors.Is(cause, context.Canceled) {
			cause = nil
		}
	} else if !c.isMainWaiting.Load() {
		time.AfterFunc(limit+exitGrace, c.repeatSignal)
	}
	c.cfg.logger.Info("bluegreen: stopping", "limit", limit)
	down, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	return errors.Join(cause, c.Shutdown(down))
}

// waiveRulesWithoutSource lets a process become ready that has no location for its rules, such as one that calls only
// direct addresses.
func (c *Client) waiveRulesWithoutSource() {
	checks := c.process.Readiness
	c.mu.Lock() // markSourceOpen takes the waiver back under this lock
	defer c.mu.Unlock()
	if c.sourceOpenedAt.Load() == nil {
		checks.WaiveRules()
	}
}

// selfProbeInterval is the time between two checks of a process's own readiness.
const selfProbeInterval = 5 * time.Second

// probeUntilReady notes when the process has been ready, also if no platform asks. A later refusal of Nacos then does not
// end it.
func (c *Client) probeUntilReady(ctx context.Context) {
	for pause.For(ctx, selfProbeInterval) {
		if c.process.Readiness.Probe(c.Rules().Origin() != NotLoaded) == nil {
			return
		}
	}
}

// exitGrace is the time after the stop limit in which the program can still end by itself.
const exitGrace = time.Second

// repeatSignal sends the process the signal that Run has consumed. Unless the program handles that
// signal too, the process ends.
func (c *Client) repeatSignal() {
	c.cfg.logger.Warn("bluegreen: the stop limit is over, but the program still runs; repeating the signal. Return from main when Serve returns")
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Signal(syscall.SIGTERM) // fails on Windows
	}
}

// isMainGoroutine reports whether the caller runs on the goroutine of the function main.
func isMainGoroutine() bool {
	callers := make([]uintptr, 256)
	for frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)]); ; {
		if frame, more := frames.Next(); frame.Function == "runtime.main" || !more {
			return frame.Function == "runtime.main"
		}
	}
}
