package worker

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message/secret"
	"github.com/bluegreen-go/bluegreen/internal/report/cutwork"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	// hangLimit is how long a loop that does not stop, or a refresh that does not succeed, may delay the way back.
	hangLimit = 10 * time.Second
	// transitionPollInterval is the time between two checks while a loop is about to start or to stop.
	transitionPollInterval = 250 * time.Millisecond
	// slowestItemLifetime is how long only a slower item replaces the slowest one. So an outage is forgotten.
	slowestItemLifetime = time.Hour
)

var restartBackoff = backoff.Policy{First: time.Second, Max: 10 * time.Second, Jitter: true}

// runner starts and stops the loop of one worker as the rules say.
type runner struct {
	name, group string // see [inventory.WorkerPrefix]
	loop        func(context.Context, *Worker) error
	isRefresh   bool
	tracer      *tracing.Tracer
	client      *sdk.Client
	self        sdk.Identity
	operation   tracing.Operation
	progress    *progress.Meter
	log         *slog.Logger
	changed     wake.Signal // wakes supervise

	// mu covers the decision to start and the start, so a report cannot miss a loop or an item.
	mu                sync.Mutex
	calls             []*Worker // whose loop or items still run
	current           *Worker   // the call that fetches; nil: none
	peers             peers
	hasMemberList     bool
	starts, successes int64     // of items
	wantedSince       time.Time // zero: the loop must not run
	restarts          backoff.Sequence
	restartAt         time.Time
	lastFailure       string // of the loop, until an item succeeds
	cut               cutwork.Cut
	slowestItem       time.Duration // see slowestItemLifetime
	slowestItemAt     time.Time     // when that item ended
	isStopping        bool
}

func newRunner(tracer *tracing.Tracer, name string, loop func(context.Context, *Worker) error, isRefresh bool) *runner {
	client, group := tracer.Client(), inventory.WorkerPrefix+name
	return &runner{
		name: name, group: group, loop: loop, isRefresh: isRefresh, tracer: tracer, client: client, self: client.Identity(),
		operation: tracing.Operation{Kind: sdk.KindMQ, Name: outcome.MessageOperation(group, "items", true), Path: group},
		progress:  progress.Of(client.Process(), func(section func() any) { client.AddPart(progress.Section, sdk.SectionFunc(section)) }),
		log:       client.Logger().With("worker", name), changed: wake.NewSignal(), restarts: restartBackoff.Start(),
	}
}

// isWanted reports whether the loop must run now. The caller holds r.mu.
func (r *runner) isWanted() bool {
	if r.isRefresh {
		return !r.isStopping && shouldRefresh(r.client.Rules(), r.self)
	}
	return !r.isStopping && shouldRunLoop(r.client.Rules(), r.self, r.group, r.peers)
}

// supervise follows the rules until the process stops and the work has ended or is abandoned. It does no I/O, so an
// abort stops the loop at once.
func (r *runner) supervise() {
	defer r.client.Subscribe(func(*sdk.Rules) { r.changed.Notify() })()
	var reported status
	for {
		next, isDone := r.reconcile(time.Now())
		if now := r.status(); now != reported {
			if now.state == stateHanging && reported.state != stateHanging {
				r.log.Warn("bluegreen: a worker has not stopped; its loop or an item still runs", "waited", hangLimit)
			}
			reported = now
			r.client.Recheck()
		}
		if isDone {
			return
		}
		pause.Until(context.Background(), r.changed, next)
	}
}

// reconcile starts or stops the loop. It returns the delay until the next check; 0 means to wait for a change.
func (r *runner) reconcile(now time.Time) (next time.Duration, isDone bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	isWanted := r.isWanted()
	if w := r.current; w != nil && (!isWanted || w.hasReturned || w.loopCtx.Err() != nil) {
		w.cancelLoop(errStopFetching)
		w.stopRequestedAt, r.current = now, nil
	}
	r.calls = slices.DeleteFunc(r.calls, func(w *Worker) bool {
		hasEnded := w.hasReturned && w.runningItems == 0
		if hasEnded {
			w.cancelItems(errLoopReturned)
		}
		return hasEnded
	})
	if !isWanted {
		r.wantedSince, r.restartAt, r.lastFailure = time.Time{}, time.Time{}, ""
	} else if r.wantedSince.IsZero() {
		r.wantedSince = now
	}
	isLeaving := slices.ContainsFunc(r.calls, func(w *Worker) bool { return now.Sub(w.stopRequestedAt) < hangLimit })
	if work := r.client.WorkContext(); isWanted && r.current == nil && !isLeaving && !now.Before(r.restartAt) && work.Err() == nil {
		r.startLoop(work)
	}
	if isLeaving || r.isStopping || isWanted && (r.current == nil || r.isRefresh && !r.current.hasSucceeded) {
		next = transitionPollInterval
	}
	// The next deployment must not wait for work that an abort has abandoned.
	return next, r.isStopping && !slices.ContainsFunc(r.calls, func(w *Worker) bool { return w.itemCtx.Err() == nil })
}

// startLoop calls the loop in a goroutine. The caller holds r.mu.
func (r *runner) startLoop(work context.Context) {
	r.cut = cutwork.Cut{}
	w := &Worker{runner: r}
	w.itemCtx, w.cancelItems = context.WithCancelCause(lostcontext.Mark(work))
	w.loopCtx, w.cancelLoop = context.WithCancelCause(context.WithValue(w.itemCtx, loopKey{}, true))
	r.current, r.calls = w, append(r.calls, w)
	go func() {
		var err error
		defer func() { r.endLoop(w, err) }() // also after runtime.Goexit
		err = r.callRecovering(w.loopCtx, func(ctx context.Context) error { return r.loop(ctx, w) })
	}()
}

// endLoop records that a loop has returned.
func (r *runner) endLoop(w *Worker, err error) {
	if w.loopCtx.Err() == nil {
		r.recordFailure(w, cmp.Or(err, errLoopReturned))
	} else if err != nil && !errors.Is(err, context.Canceled) {
		r.log.Warn("bluegreen: the loop of a worker stopped with an error", "error", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	w.hasReturned = true
	r.changed.Notify()
}

// recordFailure delays the next call of a loop that has returned too early. The verdict counts this like a failed
// item, unless the loop has returned after one.
func (r *runner) recordFailure(w *Worker, err error) {
	r.log.Error("bluegreen: the loop of a worker failed; starting it again after a backoff", "error", err)
	text := secret.HideWithEnv(err.Error(), os.Environ(), r.self.Service, r.self.Version) // the report has it
	r.mu.Lock()
	if w.hasSucceeded {
		r.restarts.Reset()
	}
	if w.hasAnyItemFailed { // the loop may return the item's error, which can quote what a user has sent
		text = "it has returned after a failed item; the log of the process has the error"
	}
	r.restartAt, r.lastFailure = time.Now().Add(r.restarts.Next()), text
	isCounted := w.hasLastItemFailed
	r.mu.Unlock()
	if !isCounted {
		r.runAsRequest(w.itemCtx, func(context.Context) error { return err })
	}
}
