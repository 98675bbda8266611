package run

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/response"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// healthWatcher executes the actions of [response.Respond] while the runner works on one state of a release. One
// goroutine at a time observes with it.
type healthWatcher struct {
	runner *Runner
	record *Record
	gates  []*comparingGate

	state         response.State // that of the record, with newer measurements
	hasHoldFailed bool
	verdict       gate.Answer // the last answer about the new code
	rules         seenRules
	reconnectWait time.Duration // for missing processes, since the reports were last complete
	hasEvidence   atomic.Bool   // all gates have passed their last check
}

// newHealthWatcher returns the watcher for the present state. previous is that of the last state, or nil.
func (r *Runner) newHealthWatcher(rec *Record, previous *healthWatcher) *healthWatcher {
	w := &healthWatcher{runner: r, record: rec, gates: rec.comparingGates(), state: rec.watch}
	if previous != nil && previous.record.Began.Equal(rec.Began) {
		w.state = w.state.WithMeasurementsOf(previous.state)
	}
	return w
}

// interruption ends the work on a state with an input.
type interruption struct {
	input Input
	why   string
}

// Error implements error.
func (i *interruption) Error() string { return i.why }

// inputByAction has the inputs for the actions that interrupt the work.
var inputByAction = map[response.ActionKind]Input{response.Store: Shift, response.Question: inputAsk, response.FailGate: GateBad}

// watch observes the release until the runner may proceed, or returns an *interruption. A wait before or after a
// step fails if the reports stay unreadable for backendOutageTimeout.
func (w *healthWatcher) watch(ctx context.Context, moment response.Moment) error {
	for _, g := range w.gates {
		g.nextCheck = time.Time{}
	}
	for blindTime := time.Duration(0); ; blindTime += w.interval(moment) { // a wait for the backend does not count
		o, unreadable := w.observe(ctx, moment)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		var a response.Action
		if o != nil {
			w.state, a = response.Respond(w.state, *o, time.Now().UTC().Truncate(time.Millisecond))
		}
		switch in := inputByAction[a.Kind]; {
		case in != "":
			if in == Shift && a.Text != "" {
				w.report(gate.Answer{Verdict: gate.NoData, Text: a.Text, ChangesShare: true})
			}
			return &interruption{in, a.Text}
		case a.Kind == response.Proceed:
			return nil
		case a.Kind == response.Tell:
			w.report(gate.Answer{Verdict: gate.Fails, Text: a.Text})
			w.runner.notifier.notifyHarm(w.record, w.runner.author, a.Text)
		case unreadable == nil:
			blindTime = 0
		case blindTime >= backendOutageTimeout && moment.AwaitsResponse():
			return &GateError{Gate: w.record.healthGate().Name, Answer: gate.Answer{Verdict: gate.NoAnswer, Text: unreadable.Error()}, Harmless: true}
		}
		if err := sleep(ctx, w.interval(moment)); err != nil {
			return err
		}
	}
}

func (w *healthWatcher) report(a gate.Answer) {
	w.runner.reportGateResult(GateResult{w.record.healthGate().Name, w.record.Step().String(), a})
}

// watchDuring calls f, and observes the release until f returns. An *interruption cancels f and replaces its result.
func (w *healthWatcher) watchDuring(ctx context.Context, moment response.Moment, f func(context.Context, *Record) error) error {
	if w.record.healthGate() == nil {
		return f(ctx, w.record)
	}
	inner, cancel := context.WithCancel(ctx)
	watched := make(chan error, 1)
	go func() {
		watched <- w.watch(inner, moment)
		cancel()
	}()
	err := f(inner, w.record)
	cancel()
	if i, isInterrupted := errors.AsType[*interruption](<-watched); isInterrupted {
		return i
	}
	return err
}

// withHealthChecks returns a function that calls f under observation. A hold of the response replaces f.
func (w *healthWatcher) withHealthChecks(f func(context.Context, *Record) error) func(context.Context, *Record) error {
	return func(ctx context.Context, rec *Record) error {
		if purpose := w.state.Hold.Purpose; purpose != "" && purpose != response.Approaching {
			return w.keepHold(ctx)
		}
		return w.watchDuring(ctx, rec.State.moment(), f)
	}
}

// executeStep executes the present step, with the waits and shares that the response adds.
func (w *healthWatcher) executeStep(ctx context.Context, rec *Record) error {
	if w.state.Hold.Purpose != "" {
		return w.keepHold(ctx)
	}
	if rec.watchPhase() == response.Unwatched {
		return w.watchDuring(ctx, response.Working, w.runner.executeStep)
	}
	if !w.state.Approach.HasBegun {
		if err := w.watchDuring(ctx, response.Working, w.runner.checkStep); err != nil {
			return err
		}
	}
	if response.WaitsBefore(rec.Step()) {
		if err := w.watch(ctx, response.Before); err != nil {
			return err
		}
	}
	if err := w.watchDuring(ctx, response.Working, w.runner.operate); err != nil || !response.WaitsAfter(rec.Step()) {
		return err
	}
	return w.watch(ctx, response.After)
}

// keepHold publishes the share of the hold, and observes the release until the response ends the hold.
func (w *healthWatcher) keepHold(ctx context.Context) error {
	err := w.watchDuring(ctx, response.Working, w.runner.publishHold)
	_, isInterrupted := errors.AsType[*interruption](err)
	switch {
	case err == nil:
	case isInterrupted, ctx.Err() != nil, errors.Is(err, sdk.ErrConflict), w.state.Hold.Purpose == response.Approaching:
		return err
	default: // the release may already wait for an operator, and then cannot fail
		w.hasHoldFailed = true
		w.runner.log.Warn("release: failed to change the share after a verdict", "channel", w.record.Channel, "error", err)
	}
	if w.record.State.Status == Running {
		return w.watch(ctx, response.Before)
	}
	return w.watch(ctx, w.record.State.moment())
}

// publishHold brings the share of the stored hold into force. It opens a colour that a drain has taken out.
func (r *Runner) publishHold(ctx context.Context, rec *Record) error {
	s, hold := r.fencedStore(rec), rec.watch.Hold
	if hold.Reason != "" {
		ctx = r.announceDelays(ctx, rec, hold.Reason)
	}
	ch, err := r.loadUnchangedChannel(ctx, rec)
	switch {
	case err != nil:
		return err
	case ch.Release.ByHand && hold.Purpose != response.Approaching:
		return fmt.Errorf("%s has changed the channel manually", ch.Publish.By)
	case hold.Purpose == response.Withdrawing:
		_, err = s.Abort(ctx, rec.Channel, rec.First().Other(), false)
		return err
	}
	for _, color := range sdk.Colors {
		if ch.StageOf(color) == sdk.Out && hold.Share.Of(color) > 0 {
			if _, err := s.OpenDeployed(ctx, rec.Channel, color, store.Deployment{IsUnchanged: true}); err != nil {
				return err
			}
		}
	}
	if err = setShare(ctx, s, ch, hold.Share); err == nil && hold.Purpose == response.Restoring {
		_, err = s.Promote(ctx, rec.Channel, rec.First())
	}
	return err
}

// holdEndTime returns the time at which the hold of the step ends, as far as it is known now. An automatic
// hold lasts until all gates have enough evidence.
func (w *healthWatcher) holdEndTime() time.Time {
	step, since := w.record.Step(), w.record.Since
	if step.MaxHold > 0 && len(w.gates) > 0 && !w.hasEvidence.Load() {
		return since.Add(max(step.Hold, min(step.MaxHold, time.Since(since)+w.runner.pollInterval)))
	}
	return since.Add(step.Hold)
}

// addVerdict returns a change with the last verdict and the state of the response.
func (w *healthWatcher) addVerdict(c Change) Change {
	if c.watch = new(w.state); w.record.Step().Phase != plan.Balancing { // a verdict on the second colour is about its hosts
		c.Health, c.HealthState = w.verdict.Text, healthState(w.verdict)
	}
	if c.Input == inputAsk {
		c.Asked = strings.Join(w.state.Asked, "\n")
	}
	return c
}
