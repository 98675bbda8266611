package tracing

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/background"
	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Detach returns a context for a WebSocket whose handler returns while a goroutine serves it. For other work that
// outlives its request, use [Tracer.Go].
//
// The context is never cancelled and has no deadline, but keeps the values of ctx, including the trail. So later
// calls go to the same colours as the request. Nothing waits for the work. If its colour is drained, and the request
// has ended at least 10 s ago, its calls move to the other colour, except in a process of the channel.
//
// Call Detach before the handler returns. It then copies what the server changes afterwards: gin's context, and the
// attachments of a call of dubbo-go.
func Detach(ctx context.Context) context.Context {
	safe, hasLostLayers := lostcontext.Snapshot(ctx)
	if trail := FromContext(ctx); hasLostLayers && trail != nil {
		safe = NewContext(safe, trail)
	}
	return context.WithoutCancel(safe)
}

// Go runs f in a goroutine of its own, for work that outlives its request and that ends. Call it before the handler
// returns. For an endless loop, use package worker.
//
// The work keeps the colours of the request in ctx. If that has none, the work gets its own at its first call in a
// release. A drain and a stop wait for it within their limits, and show name, which must not be empty.
//
// The context of f has the values of ctx, but not its deadline. It ends at the limit of a stop, and at the deadline of
// an abort or a rollback of the colour of this process. Work that begins after the abort gets as much time as the abort
// has given, counted from its own start. A panic in f ends the process, as in any goroutine.
func (t *Tracer) Go(ctx context.Context, name string, f func(context.Context)) {
	group := t.client.Process().Background
	t.process.awaitWorkOnce.Do(func() { t.client.OnShutdown(stopphase.Background, "background work", group.Stop) })
	w := &heldWork{Context: lostcontext.Mark(Detach(ctx)), tracer: t}
	if request := FromContext(ctx); request != nil {
		t.leaveDrainedColors(request, name)
		w.trail = request.copyInFlight(t.client.Activity())
	}
	kind := ""
	if ch, color := t.ownChannel(); ch != nil && color != sdk.Neutral {
		if d, _ := sdk.Find(w.trail.Decisions(), ch.Name); d.Color == color.Other() { // see HandleWhileDrained
			kind = sdk.KindCall
		}
	}
	task, end := t.client.Activity().TrackDecided(kind, name, w), group.Begin(name)
	ctx, cancel := context.WithCancelCause(w)
	ignoreStop, ignoreAbort := cancelWith(group.Context(), cancel), t.cancelAtWithdrawal(cancel)
	go func() {
		defer func() {
			ignoreStop()
			ignoreAbort()
			cancel(nil)
			w.end()
			task.End()
			end()
		}()
		f(ctx)
	}()
}

// cancelWith calls cancel with the cause of limit when that ends.
func cancelWith(limit context.Context, cancel context.CancelCauseFunc) (stop func() bool) {
	return context.AfterFunc(limit, func() { cancel(context.Cause(limit)) })
}

// cancelAtWithdrawal calls cancel when work that begins now has to end because its colour is withdrawn. A withdrawn
// process that still gets a request confirms it to its client, so the work of that request has a deadline of its own.
func (t *Tracer) cancelAtWithdrawal(cancel context.CancelCauseFunc) (stop func() bool) {
	ch, color := t.ownChannel()
	if !ch.IsWithdrawn(color) {
		return cancelWith(t.client.WorkContext(), cancel)
	}
	drain := ch.Drains.Of(color)
	work, end := context.WithCancel(context.Background())
	timer := time.AfterFunc(max(drain.Deadline.Sub(drain.Since), background.Grace), func() {
		ignore := cancelWith(t.client.WorkContext(), cancel) // a new context if the colour has been opened again
		context.AfterFunc(work, func() { ignore() })
	})
	return func() bool { end(); return timer.Stop() }
}

// heldWork is the context and the task of a function that [Tracer.Go] runs. It has a trail of its own, so that it
// stays on its colours if its request is a stream that moves.
type heldWork struct {
	context.Context
	tracer *Tracer

	mu       sync.Mutex
	trail    *Trail // nil: the work has no decisions yet
	hasEnded bool
}

// Value implements context.Context. It decides the work when that first needs a trail in a release.
func (w *heldWork) Value(key any) any {
	if key != (contextKey{}) {
		return w.Context.Value(key)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.trail == nil && !w.hasEnded {
		if _, root := w.tracer.startRoot(w.Context, nil); root != nil {
			w.trail = root.copyInFlight(w.tracer.client.Activity())
		}
	}
	if w.trail == nil {
		return nil
	}
	return w.trail
}

// Decisions implements [sdk.Decided].
func (w *heldWork) Decisions() []sdk.Decision {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.trail.Decisions()
}

// LeaveColor implements [sdk.Decided]. The work never moves.
func (*heldWork) LeaveColor(*sdk.Channel, sdk.Color) {}

// end stops counting the work. It counts no result, because the work is no request.
func (w *heldWork) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.hasEnded = true; w.trail != nil {
		w.trail.mu.Lock()
		defer w.trail.mu.Unlock()
		w.trail.end()
	}
}

// copyInFlight returns an open trail with the decisions of t. It is stray where t is.
func (t *Trail) copyInFlight(a *sdk.Activity) *Trail {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := &Trail{lane: t.lane, seed: t.seed, counters: t.counters, activity: a}
	c.state.Store(t.state.Load())
	if c.lane != "" {
		a.Lane(c.lane).Begin(sdk.Neutral)
	}
	for _, d := range c.Decisions() {
		if counter := a.Counter(d.Channel); !slices.Contains(t.strayChannels, d.Channel) {
			counter.Begin(d.Color)
		} else if counter.BeginDecision(d) {
			c.strayChannels = append(c.strayChannels, d.Channel)
		}
	}
	return c
}
