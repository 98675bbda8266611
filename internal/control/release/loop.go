package release

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/release/checks"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/observe"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/steps"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// unlimited is how long a runner repeats a request to an unavailable backend.
	unlimited = 100 * 365 * 24 * time.Hour
	// abortRetryInterval is the time between two attempts of an abort.
	abortRetryInterval = 5 * time.Second
)

// session is one call of [Runner.Run] or [Runner.Abort]. It outlasts outages of the backend.
type session struct {
	steps.Executor

	runner           *Runner
	reportedRevision int64
	triedRevision    int64 // the last stop at which the runner has tried to act without an operator
	narrator         timeline.Narrator
	suspicions       timeline.SuspicionWatch

	// The present state of the release.
	record   *record.Record
	observer *observe.Observer
	memory   checks.Memory
	counts   counts.Table // of the last reports that were read
}

func (r *Runner) newSession(channel string) *session {
	s := &session{runner: r, Reader: r.reader(), Deployer: r.deployer, Commands: r.commands, Migrate: r.migrate, Rekey: r.rekey, PollInterval: r.pollInterval}
	s.Store = r.store.With(store.WithRetryTimeout(unlimited))
	s.Lease = lease.New(s.Store, channel, r.author, r.log, r.pollInterval)
	s.Store = s.Store.With(store.WithObserver(s.Lease.RecordEvent))
	s.Gates = gates.New(s.Client, s.observeGate)
	s.Gates.MissingCommand = s.MissingGateCommand
	if r.fakeGates != nil {
		r.fakeGates(s.Gates)
	}
	s.Notifier = r.newNotifier(s.Client)
	s.Notifier.Lease = s.Lease
	if r.controller != nil {
		s.Prepare = func(ctx context.Context, rec *record.Record) error {
			return r.controller.Prepare(ctx, rec)
		}
	}
	return s
}

// Run executes the channel's release until it is over. After an abort by a gate, it rolls back if the plan allows that.
// Where a decision is needed, it waits for an operator. To stop it, cancel ctx. A later call, in this process or another
// one, continues at the same place. The error wraps [sdk.ErrConflict] if another release replaces this one.
//
// If a controller runs the release, Run only reports its changes: see [WithController].
func (r *Runner) Run(ctx context.Context, channel string) (*record.Record, error) {
	s := r.newSession(channel)
	rec, err := s.Load(ctx, channel, nil)
	if err != nil {
		return nil, err
	}
	if r.isRunByController(rec) {
		return s.watchController(ctx, rec)
	}
	if err := rec.CheckMayRun(); err != nil { // before a heartbeat says that the release has a runner
		return rec, err
	}
	s.resumeTally(ctx, rec)
	stopHeartbeats := s.Lease.StartHeartbeats(ctx)
	defer stopHeartbeats()
	defer s.Notifier.Close()
	last, err := s.executeStates(ctx, rec)
	if r.suspendsAtEnd && (ctx.Err() != nil || err == nil && last.State.Status == record.Failed) {
		stopHeartbeats()
		s.suspendAtEnd(ctx, rec)
	}
	return last, err
}

// executeStates executes one state of a release after the other, until [Runner.Run] must return.
func (s *session) executeStates(ctx context.Context, rec *record.Record) (*record.Record, error) {
	r, channel := s.runner, rec.Channel
	for {
		next, err := s.Load(ctx, channel, rec)
		if err != nil {
			return nil, err
		}
		if isAnotherRelease(rec, next) && checkNotReplaced(rec, next) == nil && r.controller == nil { // the next release has begun already
			return NewRunner(s.Store).FindAttempt(ctx, channel, rec.Release(), rec.Began)
		}
		if err := cmp.Or(checkNotReplaced(rec, next), r.checkMayExecute(next)); err != nil {
			return rec, err
		}
		rec = next
		if s.rollBackIfDue(ctx, rec) || s.suspendIfStopped(ctx, rec) { // before people are called to a stop that does not last
			continue
		}
		s.enter(rec)
		s.Notifier.Changes(ctx, rec)
		if r.shouldStopRunning(rec) {
			return rec, nil
		}
		if err := s.executeState(ctx); err != nil {
			return rec, err
		}
	}
}

// resumeTally continues the count of requests where the last runner has ended. The record has it only as of its last change.
func (s *session) resumeTally(ctx context.Context, rec *record.Record) {
	if len(rec.Log) <= 1 { // the release has just begun
		return
	}
	if list, err := lease.Load(ctx, s.Store.With(store.WithRetryTimeout(0)), rec.Channel); err == nil {
		s.memory = s.memory.For(rec)
		s.memory.Response.Tally = s.memory.Response.Tally.Newer(list.MeasurementOf(rec).Tally)
	}
}

// enter makes a record the present state, and reports its changes.
func (s *session) enter(rec *record.Record) {
	s.record, s.counts = rec, counts.Table{}
	s.observer = observe.NewObserver(s.Client, s.Gates, rec, s.PollInterval)
	s.memory = s.memory.For(rec)
	s.Lease.SetReadRevision(rec.Release(), rec.Revision)
	var events []timeline.Event
	if s.runner.eventObserver != nil {
		events = timeline.Events(rec, s.reportedRevision)
	}
	for _, c := range rec.Log {
		for len(events) > 0 && events[0].Revision == c.Revision {
			s.runner.eventObserver(events[0])
			events = events[1:]
		}
		if c.Revision > s.reportedRevision {
			s.runner.changeObserver(c)
			s.reportedRevision = c.Revision
		}
	}
}

// executeState does the work for the present state, and stores the input with which it ends.
func (s *session) executeState(ctx context.Context) error {
	rec := s.record
	working := ctx
	if rec.State.Status == record.Aborting || rec.State.Status == record.Running && (rec.State.IsRollback() || rec.State.DeploysWitness()) {
		working = s.Notifier.Delays(ctx, rec, record.ReasonToGoBack(rec.Log).String())
	}
	result := s.execute(working, s.Work(ctx, rec, s.observer.HoldEnd))
	if result.Input == record.Reload {
		return context.Cause(ctx)
	}
	if result.Input == record.Fail && rec.State.Status == record.Aborting {
		if err := clock.Sleep(ctx, abortRetryInterval); err != nil {
			return err
		}
	}
	return s.storeResult(ctx, result)
}

// execute does the tasks in their order, up to the first input. That is [record.Reload] if ctx has ended.
func (s *session) execute(ctx context.Context, work steps.Work) steps.Result {
	for _, task := range work.Tasks {
		result := s.runTask(ctx, task)
		switch {
		case ctx.Err() != nil:
			return steps.Result{Input: record.Reload}
		case result.Input != "":
			return s.rerouteRollback(ctx, result)
		case result.Err != nil:
			s.memory.HasPublishFailed = true
		}
	}
	return steps.Result{Input: work.Then}
}

// runTask is the loop of the runner. It checks each snapshot until the operation of the task ends, or a check ends
// the task. It returns after the operation has returned.
//
// A release is a series of passes, one for each state of its record:
//
//  1. [Runner.Run] loads the record. Its state names the step, such as "give blue 10 % of the traffic".
//  2. Package steps lists the tasks of that state. Most have an operation, which publishes rules, deploys or waits. It
//     runs in a goroutine, so the new code is watched during each of them.
//  3. Package observe reads a snapshot: the rules, and the reports of all processes as one table of counts. While both
//     versions serve, the gate health compares them. That is the canary analysis, and its results are findings.
//  4. Package checks asks the monitor. It adds the findings against the baseline, and decides: wait, shift traffic, ask an
//     operator or abort. Without an input, the loop returns to 3.
//  5. The first input, from a check or from the end of the last task, cancels the operation. [session.storeResult]
//     stores it with a compare-and-swap, and the state machine of package record computes the next state.
//
// Only the next pass acts on that input. So a runner may die at any point, and another one continues from the record.
func (s *session) runTask(ctx context.Context, task steps.Task) steps.Result {
	defer s.Lease.ClearWaits()
	var operation sync.WaitGroup
	defer operation.Wait()
	ctx, cancel := context.WithCancel(context.WithValue(ctx, leaseKey{}, s.Lease))
	defer cancel()
	ctx = secret.WithPublic(ctx, s.record.ServicesAndVersions())
	var result steps.Result
	if task.Operation != nil {
		operation.Go(func() {
			defer cancel()
			result = task.Operation(ctx)
		})
	}
	s.observer.BeginTask(task.Moment, task.TracksProcesses)
	for {
		snapshot := s.observer.Next(ctx, s.memory.Response)
		if snapshot == nil {
			operation.Wait()
			return result
		}
		if snapshot.Fleet != nil {
			s.counts = snapshot.Fleet.Counts
		}
		decision := checks.Decide(snapshot, &s.memory)
		if snapshot.Fleet != nil {
			s.Lease.RecordMeasurement(s.record, s.memory.Response.Memory, s.observer.Health())
		}
		s.reportSuspicion(snapshot, decision)
		s.reportLongWait(snapshot)
		s.report(ctx, snapshot, decision)
		if decision.Input != "" || decision.EndsWait {
			return steps.Result{Input: decision.Input, Why: decision.Why, Event: decision.Event}
		}
		s.counts.DropDecoded()
	}
}

var textMustDeploy = message.Declare("reason.must-deploy", "the old code must be deployed before it gets traffic, because %s")

// rerouteRollback replaces the failure of a rollback's abort if the old code is gone. The rollback then deploys that code.
func (s *session) rerouteRollback(ctx context.Context, result steps.Result) steps.Result {
	rec := s.record
	if result.Input != record.Fail || rec.State.Status != record.Aborting || !rec.State.SkipsDelays() {
		return result
	}
	st, err := s.Fenced(rec).Status(ctx, rec.Channel)
	if err != nil {
		return result
	}
	if observe.ViewOf(ctx, s.Store, st.Channel).IsOutage() { // the old code may only be reconnecting
		return result
	}
	rec.ChooseRollback(st)
	whyNoAbort, _, isRerouted := rec.RollbackChoice()
	if !isRerouted {
		return result
	}
	return steps.Result{Input: record.Rollback, Why: message.Join(record.ReasonToGoBack(rec.Log).Whole(), textMustDeploy.New(whyNoAbort))}
}

// newChange returns the change for a result, with the last verdict and the state of the response.
func (s *session) newChange(result steps.Result) record.Change {
	c := record.Change{Input: result.Input, Event: result.Event, Why: result.Why}
	if classified, ok := errors.AsType[classifiedError](result.Err); ok && c.Input == record.Fail {
		c.Cause = classified.FailureCause()
	}
	return s.record.AddVerdict(c, s.memory.Response, s.observer.Verdict())
}

// classifiedError is an error that names its [record.Change.Cause].
type classifiedError interface {
	error
	FailureCause() string
}

// storeResult stores the input with which the present state has ended. It waits for the backend without
// a limit. It returns nil if another process has changed the release first.
func (s *session) storeResult(ctx context.Context, result steps.Result) error {
	rec := s.record
	in := result.Input
	fallsBack := in == record.Shift && (s.memory.Response.Mode() == response.FallingBack || s.memory.Response.WithholdsShare())
	if in == record.GateBad || in == record.Witness || s.memory.Response.TakesStepBack() || fallsBack {
		ctx = s.Notifier.Delays(ctx, rec, result.Why.String())
	}
	s.AddFacts(ctx, rec, in)
	rec.RecordFindings(in, record.Findings{Health: s.observer.Verdict().Health, Counts: s.counts, Suspicions: s.suspicions.Found})
	last := s.Lease.MeasurementOf(rec)
	rec.RecordResultsAtStop(last.Health, last.Revision)
	change := s.newChange(result)
	switch {
	case in == record.GateBad:
		return s.storeFailedGate(ctx, change)
	case in == record.Shift, rec.State.Status == record.Running, rec.State.Status == record.Holding:
		return s.storeUnderWatch(ctx, change)
	}
	err := s.Apply(ctx, rec, change)
	if rec.State.Status == record.Aborting && errors.Is(err, sdk.ErrPermanent) {
		return clock.Sleep(ctx, abortRetryInterval) // the next round repeats the abort
	}
	return ignoreConflict(err)
}

func ignoreConflict(err error) error {
	if errors.Is(err, sdk.ErrConflict) {
		return nil
	}
	return err
}

// storeUnderWatch stores a change. If the backend delays that, the checks continue meanwhile, and their input
// replaces the change.
func (s *session) storeUnderWatch(ctx context.Context, change record.Change) error {
	attempt, cancel := context.WithCancel(ctx)
	defer cancel()
	err := s.Apply(documents.WithDelayObserver(attempt, func(error) { cancel() }), s.record, change)
	isRefused := errors.Is(err, sdk.ErrPermanent) && change.Input != record.Shift
	if err == nil || attempt.Err() == nil || isRefused {
		return ignoreConflict(err)
	}
	retry := s.Operation(s.record, func(ctx context.Context, rec *record.Record) error {
		for {
			err := s.Apply(ctx, new(*rec), change) // the checks read rec
			if !errors.Is(err, sdk.ErrPermanent) || clock.Sleep(ctx, abortRetryInterval) != nil {
				return err
			}
		}
	})
	result := s.execute(ctx, steps.Work{Tasks: []steps.Task{{Moment: response.Working, Operation: retry}}, Then: record.Reload})
	switch result.Input {
	case record.Reload:
		return context.Cause(ctx)
	case record.GateBad, record.Shift, record.Witness, record.Dismiss:
		return s.storeResult(ctx, result)
	}
	return ignoreConflict(s.Apply(ctx, s.record, s.newChange(result)))
}

// storeFailedGate tries until the change is stored, also if the backend refuses it. The gate may not fail
// again, for example because operators have stopped the bad processes. Only another decision replaces it.
func (s *session) storeFailedGate(ctx context.Context, change record.Change) error {
	for current := s.record; ; {
		switch err := s.Apply(ctx, current, change); {
		case errors.Is(err, sdk.ErrConflict):
			if current, err = s.Load(ctx, s.record.Channel, nil); err != nil || !current.HasOnlyProgressedSince(s.record) {
				return err
			}
		case !errors.Is(err, sdk.ErrPermanent):
			return err
		}
		if err := clock.Sleep(ctx, s.PollInterval); err != nil {
			return err
		}
	}
}

// isAnotherRelease reports whether the next record is that of a later release, which may have the same name.
func isAnotherRelease(rec, next *record.Record) bool {
	isLaterAttempt := !rec.Began.IsZero() && next.Began.After(rec.Began)
	return next.Release() != rec.Release() || isLaterAttempt
}

// checkNotReplaced returns an error if the next record is that of a release which has replaced rec.
func checkNotReplaced(rec, next *record.Record) error {
	if isAnotherRelease(rec, next) && next.Replaces != nil && next.Replaces.Release == rec.Release() {
		successor := next.Release()
		if successor == rec.Release() {
			successor = "a plan with other versions"
		}
		// The text of the conflict is omitted, because it would suggest a fault.
		return message.Error(message.AboutChannel.New(rec.Channel, textRunnerReplaced.New(rec.Release(), successor)), sdk.ErrConflict)
	}
	return nil
}

// shouldStopRunning reports whether [Runner.Run] returns in the state of the record.
func (r *Runner) shouldStopRunning(rec *record.Record) bool {
	hasStopped := rec.State.Status == record.Failed || rec.State.Status == record.Aborted
	return rec.State.Over() || r.failsFast && hasStopped
}

// watchController reports the changes of a release that a controller executes, until it is over. The session writes no
// heartbeat, so that a missing controller is noticed.
func (s *session) watchController(ctx context.Context, rec *record.Record) (*record.Record, error) {
	for s.enter(rec); !s.runner.shouldStopRunning(rec); s.enter(rec) {
		if err := clock.Sleep(ctx, s.PollInterval); err != nil {
			return rec, err
		}
		next, err := s.Load(ctx, rec.Channel, rec)
		if err != nil {
			return rec, err
		}
		if next.Release() != rec.Release() {
			return rec, cmp.Or(checkNotReplaced(rec, next),
				textReleaseReplaced.NewError(rec.Channel, rec.Release(), next.Release(), rec.Channel))
		}
		rec = next
	}
	return rec, nil
}
