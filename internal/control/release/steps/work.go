// Package steps does the work for one state of a release. work.go divides it into tasks. The other files have their
// operations: step.go publishes shares, drains and aborts, deploy.go installs code, host.go checks that it can, programs.go that it has, and config.go moves
// configuration documents. Each operation skips what is done already, so any runner can repeat it.
package steps

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/announce"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/observe"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Executor has the operations of a runner. Those for configuration documents need only the client.
type Executor struct {
	observe.Reader

	Lease        *lease.Lease
	Gates        *gates.Gates
	Notifier     *announce.Notifier
	Deployer     Deployer                                    // nil: as the plan configures
	Commands     *given.Set                                  // that the runner may execute
	Migrate      Migration                                   // may be nil
	Rekey        Rekey                                       // may be nil
	Prepare      func(context.Context, *record.Record) error // blocks until a controller has scaled the colours; may be nil
	PollInterval time.Duration

	output scriptOutput
}

// Work is the work for one state.
type Work struct {
	Tasks []Task
	// Then is the input that follows if no task and no check has one.
	Then record.Input
}

// Task is a part of the work. The checks run during each task.
type Task struct {
	Moment response.Moment
	// Operation ends the task. If it is nil, only a check can do that.
	Operation func(context.Context) Result
	// TracksProcesses means that the runner keeps the roster up to date, because the operation does not.
	TracksProcesses bool
}

// Result is the end of a task. Without an input, the next task follows.
type Result struct {
	Input record.Input
	Why   message.Message
	Event response.Event // may be zero, or have only a cause
	// Err is the cause of the input. Without one, it says why an added share is not in force.
	Err error
}

// Work returns the work for the present state. holdEnd returns the end of its hold.
func (e *Executor) Work(ctx context.Context, rec *record.Record, holdEnd func() time.Time) Work {
	status := rec.State.Status
	mode := rec.Watch().Mode()
	mayStep := status == record.Running && e.mayBegin(ctx, rec)
	idle := Task{Moment: rec.Moment(), TracksProcesses: true}
	switch {
	case status == record.Aborting:
		return e.UnwatchedWork(rec)
	case mode.SuspendsStep(), mayStep && mode.HasOwnShare():
		return e.addedShareWork(rec)
	case mayStep:
		return e.stepWork(rec)
	case status == record.Holding:
		idle.Operation = func(ctx context.Context) Result {
			failed, err := e.Gates.AwaitHold(ctx, rec, holdEnd)
			return e.resultOfGates(ctx, rec, failed, err)
		}
		return Work{[]Task{idle}, record.Elapsed}
	case status == record.Running:
		idle.Operation = e.Operation(rec, e.awaitWindow)
	}
	return Work{[]Task{idle}, record.Reload}
}

// UnwatchedWork returns the work for an abort or a step, without time windows and without the waits of the response.
func (e *Executor) UnwatchedWork(rec *record.Record) Work {
	if rec.State.Status == record.Aborting {
		return Work{[]Task{e.task(rec, e.abort)}, record.Done}
	}
	return Work{[]Task{e.checkTask(rec), e.task(rec, e.operate)}, record.Done}
}

// stepWork returns the work for a step, with the waits that the response adds.
func (e *Executor) stepWork(rec *record.Record) Work {
	if rec.WatchPhase() == response.Unwatched {
		return e.UnwatchedWork(rec)
	}
	var tasks []Task
	if !rec.Watch().HasBegunApproach() {
		tasks = append(tasks, e.checkTask(rec))
	}
	if response.WaitsBefore(rec.Step()) {
		tasks = append(tasks, Task{Moment: response.Before})
	}
	if rec.ReplacesWitness() {
		return Work{append(tasks, e.replaceWitness(rec)), record.Done}
	}
	tasks = append(tasks, e.task(rec, e.operate))
	if response.WaitsAfter(rec.Step()) {
		tasks = append(tasks, Task{Moment: response.After})
	}
	return Work{tasks, record.Done}
}

// replaceWitness deploys the new code again, and repeats a failed attempt until the timeout of the plan. The outage
// that has called the witness may keep all code from starting. Each attempt has a revision, and so a fence, of its own.
func (e *Executor) replaceWitness(rec *record.Record) Task {
	const minBackoff, maxBackoff = 5 * time.Second, 30 * time.Second
	return Task{Moment: response.Working, Operation: func(ctx context.Context) Result {
		result := e.resultOf(ctx, rec, e.operate(ctx, rec))
		tried := time.Since(rec.Since)
		if result.Input != record.Fail || result.Event.Cause == response.Operator || tried >= rec.ParsedPlan().Deploy.Timeout {
			return result
		}
		_ = clock.Sleep(ctx, min(max(minBackoff, tried/4), maxBackoff))
		return Result{Input: record.Shift, Why: result.Why}
	}}
}

// addedShareWork publishes the share of the response, and waits until the response ends it. If the share cannot be
// published, it tells people, and keeps trying during the wait.
func (e *Executor) addedShareWork(rec *record.Record) Work {
	isMissing := false // the rules lack the share
	publish := func(ctx context.Context) Result {
		err := e.publishDespiteRestart(ctx, rec)
		mayFail := errors.Is(err, sdk.ErrConflict) || rec.Watch().Mode() == response.Approaching
		if err == nil || ctx.Err() != nil || mayFail {
			return e.resultOf(ctx, rec, err)
		}
		// The release may already wait for an operator, and then cannot fail.
		if isMissing = e.lacksAddedShare(ctx, rec); isMissing {
			e.Notifier.FailedMove(rec, rec.Watch().AddedShare(), err)
		} else {
			e.Log.Warn("release: failed to complete a change of the share", "channel", rec.Channel, "error", err)
		}
		return Result{Err: err}
	}
	wait := Task{Moment: rec.Moment(), Operation: func(ctx context.Context) Result {
		for isMissing && clock.Sleep(ctx, e.PollInterval) == nil {
			if publish(ctx).Err == nil {
				return Result{}
			}
		}
		<-ctx.Done()
		return Result{}
	}}
	if rec.State.Status == record.Running {
		wait.Moment = response.Before
	}
	return Work{[]Task{{Moment: response.Working, Operation: publish}, wait}, record.Reload}
}

// lacksAddedShare reports whether the share of the response is still to be published. Rules of an operator stay.
func (e *Executor) lacksAddedShare(ctx context.Context, rec *record.Record) bool {
	ch, err := e.Rules(ctx, rec.Channel)
	if err != nil {
		return true
	}
	share := rec.Watch().AddedShare()
	return !ch.Release.ByHand && ramp.PartOf(ch.Share, sdk.Blue) != ramp.PartOf(share, sdk.Blue)
}

// maxRestartTime covers the first restarts of a crashed process. A longer wait would delay the call for an operator.
const maxRestartTime = 15 * time.Second

// publishDespiteRestart publishes the share of the response. If that answers a finding, it repeats a refused attempt
// for a while: the store gives no traffic to a colour that lacks a service, as in a crash loop for seconds at a time.
func (e *Executor) publishDespiteRestart(ctx context.Context, rec *record.Record) error {
	for began := time.Now(); ; {
		err := e.publishAddedShare(ctx, rec)
		_, isRefused := errors.AsType[*transition.RuleError](err)
		if !isRefused || !rec.Watch().Mode().SuspendsStep() || time.Since(began) >= maxRestartTime {
			return err
		}
		if err := clock.Sleep(ctx, e.PollInterval); err != nil {
			return err
		}
	}
}

// checkTask blocks until the present step may begin.
func (e *Executor) checkTask(rec *record.Record) Task {
	return Task{Moment: response.Working, Operation: func(ctx context.Context) Result {
		ch, err := e.loadUnchangedChannel(ctx, rec)
		if err == nil && e.Prepare != nil {
			err = e.Prepare(ctx, rec)
		}
		var failed *gates.GateError
		if err == nil && !rec.ClosesRejectedCode() {
			failed, err = e.Gates.AwaitBefore(ctx, rec, ch)
		}
		if err == nil && failed == nil && len(rec.ParsedPlan().Caps.Windows) > 0 { // another runner may then end the step outside the windows
			err = e.Lease.Edit(ctx, func(d *lease.List) { d.Begun = rec.Revision })
		}
		return e.resultOfGates(ctx, rec, failed, err)
	}}
}

// mayBegin reports whether a time window is open, or the present step has begun before in any process.
func (e *Executor) mayBegin(ctx context.Context, rec *record.Record) bool {
	if rec.MayBegin(time.Now()) {
		return true
	}
	d, err := e.Lease.Load(ctx)
	return err == nil && d.Begun > 0 && rec.IsStillInSameStep(d.Begun)
}

func (e *Executor) awaitWindow(ctx context.Context, rec *record.Record) error {
	for {
		if err := clock.Sleep(ctx, e.PollInterval); err != nil || e.mayBegin(ctx, rec) {
			return err
		}
	}
}

func (e *Executor) task(rec *record.Record, f func(context.Context, *record.Record) error) Task {
	return Task{Moment: response.Working, Operation: e.Operation(rec, f)}
}

// Operation returns the operation of a task that calls f.
func (e *Executor) Operation(rec *record.Record, f func(context.Context, *record.Record) error) func(context.Context) Result {
	return func(ctx context.Context) Result { return e.resultOf(ctx, rec, f(ctx, rec)) }
}

func (e *Executor) resultOfGates(ctx context.Context, rec *record.Record, failed *gates.GateError, err error) Result {
	switch {
	case failed == nil:
		return e.resultOf(ctx, rec, err)
	case failed.Harmless:
		return Result{Input: record.Fail, Why: failed.Message(), Err: failed}
	}
	return Result{Input: record.GateBad, Why: rec.WithConfigNames(failed.Message()), Err: failed}
}

// resultOf returns the input that follows if an operation could not be done.
func (e *Executor) resultOf(ctx context.Context, rec *record.Record, err error) Result {
	byOperator := response.Event{Cause: response.Operator}
	switch {
	case err == nil:
		return Result{}
	case errors.Is(err, store.ErrFenced):
		if e.CheckUpToDate(ctx, rec) != nil {
			return Result{Input: record.Reload}
		}
		return Result{Input: record.Fail, Why: message.OfError(err), Err: err, Event: byOperator} // the release is unchanged, so an operator has changed the channel by hand
	case errors.Is(err, errByHand):
		return Result{Input: record.Fail, Why: message.OfError(err), Err: err, Event: byOperator}
	case errors.Is(err, sdk.ErrConflict): // another runner or an operator was faster; the next attempt detects which
		_ = clock.Sleep(ctx, e.PollInterval)
		return Result{Input: record.Reload}
	case errors.Is(err, record.ErrIllegal) && rec.State.Status == record.Aborting:
		return Result{Input: record.AbortTooLate, Why: message.OfError(err), Err: err}
	}
	if question, isQuestion := errors.AsType[questionError](err); isQuestion {
		return Result{Input: record.Ask, Why: question.event.Message(), Event: question.event}
	}
	if _, isEdited := errors.AsType[editError](err); isEdited {
		return Result{Input: record.GateBad, Why: message.OfError(err), Err: err}
	}
	return Result{Input: record.Fail, Why: message.OfError(err), Err: err}
}
