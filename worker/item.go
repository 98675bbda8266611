package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Worker runs the items of one call of a loop.
type Worker struct {
	runner *runner

	loopCtx, itemCtx        context.Context // the first is a child of the second
	cancelLoop, cancelItems context.CancelCauseFunc

	// Guarded by runner.mu.
	runningItems      int64
	hasReturned       bool
	hasSucceeded      bool
	hasLastItemFailed bool
	hasAnyItemFailed  bool
	stopRequestedAt   time.Time
}

var (
	errStopFetching = fmt.Errorf("this process must stop fetching work: %w", context.Canceled)
	errLoopReturned = errors.New("the loop has returned; it must block until its context ends and its library has stopped")
)

// Do calls handle for one item and returns its error, or its panic as an error. Do not acknowledge the item after an
// error. Each call counts in the verdict, so do not wrap empty polls. Do may be called concurrently.
//
// handle runs as a new request, whose calls stay on the colour of the process. Its context has the values and the
// deadline of ctx, and ends with ctx, except that it outlasts the context of the loop. It also ends at the deadline of
// an abort, with the cause sdk.ErrWithdrawn, and at the time limit of a shutdown. From then on, and after the loop has
// returned, Do returns an error without calling handle.
//
// If an item is cancelled while the loop stops, the log of the process and the drain name the worker.
//
// Between releases, Do does not allocate if ctx is that of the loop.
func (w *Worker) Do(ctx context.Context, handle func(context.Context) error) (err error) {
	if err := w.beginItem(); err != nil {
		return fmt.Errorf("%s: the item was not started: %w", w.runner.group, err)
	}
	began, hasSucceeded := time.Now(), false
	call := w.runner.progress.Begin(progress.Key{Operation: w.runner.operation.Name}, time.Time{}, false)
	defer func() {
		call.End(hasSucceeded)
		w.endItem(began, hasSucceeded)
	}()
	ctx, release := w.contextOfItem(ctx)
	defer release()
	w.runner.runAsRequest(ctx, func(ctx context.Context) error {
		// A handler that was cancelled may have skipped a part of its work.
		if err = w.runner.callRecovering(ctx, handle); err == nil && w.itemCtx.Err() != nil {
			err = context.Cause(w.itemCtx)
		}
		if w.isCut(ctx, err) {
			w.recordCut()
		}
		hasSucceeded = err == nil
		return err
	})
	return err
}

func (w *Worker) beginItem() error {
	w.runner.mu.Lock()
	defer w.runner.mu.Unlock()
	if w.hasReturned || w.itemCtx.Err() != nil {
		return cmp.Or(context.Cause(w.itemCtx), errLoopReturned)
	}
	w.runningItems++
	w.runner.starts++
	return nil
}

func (w *Worker) endItem(began time.Time, hasSucceeded bool) {
	r, took := w.runner, time.Since(began)
	r.mu.Lock()
	defer r.mu.Unlock()
	w.runningItems--
	if took >= r.slowestItem || began.Sub(r.slowestItemAt) > slowestItemLifetime {
		r.slowestItem, r.slowestItemAt = took, began.Add(took)
	}
	if w.hasReturned || hasSucceeded && !w.hasSucceeded {
		r.changed.Notify()
	}
	w.hasAnyItemFailed = w.hasAnyItemFailed || !hasSucceeded
	if w.hasLastItemFailed = !hasSucceeded; hasSucceeded {
		w.hasSucceeded, r.lastFailure = true, ""
		r.successes++
	}
}

// contextOfItem returns the context for a handler, and a function to call after it.
func (w *Worker) contextOfItem(ctx context.Context) (_ context.Context, release func()) {
	if ctx == w.loopCtx || ctx == context.Background() {
		return w.itemCtx, func() {}
	}
	if done := ctx.Done(); done == nil || done == w.loopCtx.Done() {
		return &valuesContext{w.itemCtx, ctx}, func() {}
	}
	if ctx.Value(loopKey{}) != nil {
		return w.detachFromLoop(ctx)
	}
	item, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(w.itemCtx, func() { cancel(context.Cause(w.itemCtx)) })
	return item, func() { stop(); cancel(nil) }
}

// loopKey marks the context of a loop, and those that are derived from it.
type loopKey struct{}

// detachFromLoop returns the context of an item for a child of the loop's context that can also end by itself.
func (w *Worker) detachFromLoop(ctx context.Context) (_ context.Context, release func()) {
	parent, stopTimer := context.Context(&valuesContext{w.itemCtx, ctx}), func() {}
	if deadline, ok := ctx.Deadline(); ok {
		parent, stopTimer = context.WithDeadline(parent, deadline)
	}
	item, cancel := context.WithCancelCause(parent)
	forward := func() {
		if cause := context.Cause(ctx); errors.Is(ctx.Err(), context.Canceled) && !errors.Is(cause, errStopFetching) {
			cancel(cause)
		}
	}
	if ctx.Err() != nil { // AfterFunc would race with the handler
		forward()
	}
	stopForwarding := context.AfterFunc(ctx, forward)
	return item, func() { stopForwarding(); cancel(nil); stopTimer() }
}

// valuesContext adds the values of another context.
type valuesContext struct {
	context.Context
	values context.Context
}

// Value implements context.Context.
func (c *valuesContext) Value(key any) any {
	if v := c.Context.Value(key); v != nil {
		return v
	}
	return c.values.Value(key)
}

// runAsRequest calls f as the root of a request, and counts its result for the verdict. A retry counts like a first
// attempt, because a blocked partition would otherwise show only one failure.
func (r *runner) runAsRequest(ctx context.Context, f func(context.Context) error) {
	ctx, trail := r.tracer.StartIn(ctx, r.self.Lane, nil)
	r.tracer.Handle(trail, r.operation, func() tracing.Result {
		err := f(ctx)
		trail.RecordError(err)
		return tracing.Result{Failed: err != nil}
	})
}

// callRecovering calls f. It logs a panic and returns it as an error.
func (r *runner) callRecovering(ctx context.Context, f func(context.Context) error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			r.log.ErrorContext(ctx, "bluegreen: a worker panicked", "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return f(ctx)
}
