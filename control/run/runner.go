package run

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Deployer installs code on a colour that is drained.
type Deployer interface {
	// Deploy returns when the deployment has started or is complete. The runner then waits until
	// the new processes are there. It may call Deploy again for a deployment that was interrupted
	// or has failed.
	Deploy(ctx context.Context, d Deployment) error
}

// Runner runs the releases in a store. Its methods are safe for concurrent use, and any number of
// runners may run the same release.
type Runner struct {
	store            *store.Store
	author           string
	deployer         Deployer   // nil: as the plan configures
	controller       Controller // nil: see [WithController]
	checker          Checker    // nil: [gate.Evaluator]
	migrate          Migration  // nil: see [WithMigration]
	gateObserver     func(GateResult)
	gateObserverLock *sync.Mutex // held while reported runs
	pollInterval     time.Duration
	changeObserver   func(Change)
	log              *slog.Logger
	panelURL         string // see [WithPanelURL]
	expectedRevision int64
	failsFast        bool   // see [WithFailFast]
	id               string // of the heartbeats, in [Runner.Run]
	configNamespace  string // see [WithConfigFiles]
	configFiles      map[string]string
	claimCache       *localClaimCache
	notifier         *notifier // of the copy that runs a release
}

// Option configures a [Runner].
type Option interface{ apply(*Runner) }

type optionFunc func(*Runner)

func (f optionFunc) apply(r *Runner) { f(r) }

// WithAuthor sets the name that changes are recorded under. The default is user@host.
func WithAuthor(name string) Option { return optionFunc(func(r *Runner) { r.author = name }) }

// WithDeployer replaces the deployment that the plan configures, for programs that deploy by
// themselves.
func WithDeployer(d Deployer) Option { return optionFunc(func(r *Runner) { r.deployer = d }) }

// WithPoll sets how often the runner checks the release for new inputs of operators. The default is
// 500 ms.
func WithPoll(d time.Duration) Option { return optionFunc(func(r *Runner) { r.pollInterval = d }) }

// WithObserver sets a function that is called with each change that this runner makes or reads.
func WithObserver(f func(Change)) Option { return optionFunc(func(r *Runner) { r.changeObserver = f }) }

// WithFailFast makes [Runner.Run] return when the release is aborted or has failed, instead of
// waiting for an operator.
func WithFailFast(on bool) Option { return optionFunc(func(r *Runner) { r.failsFast = on }) }

const (
	// unlimited is how long a runner repeats a request to an unavailable backend.
	unlimited = 100 * 365 * 24 * time.Hour
	// backendOutageTimeout is how long a runner waits for unreadable reports.
	backendOutageTimeout = 10 * time.Minute
	// abortRetryInterval is the time between two attempts of an abort.
	abortRetryInterval = 5 * time.Second
)

// NewRunner returns a runner over a store.
func NewRunner(s *store.Store, opts ...Option) *Runner {
	r := &Runner{
		store: s, author: store.DefaultAuthor(), pollInterval: 500 * time.Millisecond,
		changeObserver: func(Change) {}, gateObserver: func(GateResult) {}, log: slog.Default(),
	}
	for _, o := range opts {
		o.apply(r)
	}
	return r
}

// withOutageRetries returns a copy of the runner that can run a whole release: it outlasts outages of
// the backend.
func (r *Runner) withOutageRetries() *Runner {
	p := *r
	p.id, p.claimCache = rand.Text()[:8], &localClaimCache{}
	p.store = r.store.With(store.WithRetryTimeout(unlimited))
	if p.checker == nil {
		p.checker = &gate.Evaluator{Agents: p.store.Agents, CompleteReports: p.store.CompleteReports, Document: p.loadChannel, Load: p.store.Load}
	} else {
		p.checker = &serialChecker{p.checker, make(chan struct{}, 1)}
	}
	p.gateObserverLock = &sync.Mutex{}
	return &p
}

// Get returns the channel's release. The error wraps [ErrNoRelease] if the channel never had one.
func (r *Runner) Get(ctx context.Context, channel string) (*Record, error) {
	return loadRecord(ctx, r.store, channel, nil)
}

// Submit applies the input of an operator to a release. The error wraps [ErrIllegal] if the present
// state does not accept the input.
func (r *Runner) Submit(ctx context.Context, channel string, in Input, why string) (*Record, error) {
	if !slices.Contains(OperatorInputs, in) {
		return nil, fmt.Errorf("%s: %w: no such command", in, ErrIllegal)
	}
	for {
		rec, err := loadRecord(ctx, r.store, channel, nil)
		if err != nil {
			return nil, err
		}
		if err := rec.checkExpectedRevision(r.expectedRevision, in); err != nil {
			return rec, err
		}
		if err = r.prepareInput(ctx, rec, in); err == nil && rec.State.Status == Completed {
			err = r.fencedStore(rec).Reserve(ctx, channel)
		}
		if err != nil {
			return rec, err
		}
		r.recordLaterOutages(ctx, rec)
		if err = rec.applyChange(ctx, r.store, Change{Input: in, By: r.author, Why: why}); !errors.Is(err, sdk.ErrConflict) {
			return rec, err
		}
	}
}

// Run executes the channel's release until it is over. Where a decision is needed, it waits for an
// operator. To stop it, cancel ctx. A later call, in this process or another one, continues at the
// same place. The error wraps [sdk.ErrConflict] if another release replaces this one.
//
// If a controller runs the release, Run only reports its changes: see [WithController].
func (r *Runner) Run(ctx context.Context, channel string) (*Record, error) {
	r = r.withOutageRetries()
	rec, err := loadRecord(ctx, r.store, channel, nil)
	if err != nil {
		return nil, err
	}
	if r.isRunByController(rec) {
		return r.watchControllerRelease(ctx, rec)
	}
	alive := r.startHeartbeats(ctx, channel)
	defer alive.stopAndWait()
	r.store = r.store.With(store.WithObserver(alive.recordWait))
	seen := int64(0)
	r.notifier = r.newNotifier(ctx)
	defer r.notifier.close()
	for health := (*healthWatcher)(nil); ; {
		next, err := loadRecord(ctx, r.store, channel, rec)
		if err != nil {
			return nil, err
		}
		if next.Release() != rec.Release() && next.Replaces == nil && r.controller == nil { // the next release has begun already
			return r.Find(ctx, channel, rec.Release())
		}
		if err := cmp.Or(checkNotReplaced(rec, next), r.checkMayExecute(next)); err != nil {
			return rec, err
		}
		rec = next
		alive.setReadRevision(rec)
		seen = r.reportChanges(rec, seen)
		r.notifier.notifyChanges(rec)
		if r.shouldStopRunning(rec) {
			return rec, nil
		}
		health = r.newHealthWatcher(rec, health)
		in, why, err := r.executeCurrentState(ctx, rec, health)
		if err != nil {
			return rec, err
		}
		if in == "" {
			continue
		}
		if in, why = r.rerouteRollback(ctx, rec, in, why); in == Fail && rec.State.Status == Aborting {
			if err := sleep(ctx, abortRetryInterval); err != nil {
				return rec, err
			}
		}
		if err := r.storeResult(ctx, rec, health, in, why); err != nil {
			return rec, err
		}
	}
}

// checkNotReplaced returns an error if the next record is that of a release which has replaced rec.
func checkNotReplaced(rec, next *Record) error {
	if next.Replaces != nil && next.Replaces.Release == rec.Release() {
		return fmt.Errorf("channel %s: release %s was replaced by %s: %w", rec.Channel, rec.Release(), next.Release(), sdk.ErrConflict)
	}
	return nil
}

// shouldStopRunning reports whether [Runner.Run] returns in the state of the record.
func (r *Runner) shouldStopRunning(rec *Record) bool {
	return rec.State.Over() || r.failsFast && (rec.State.Status == Failed || rec.State.Status == Aborted)
}

// reportChanges calls the observer for each change after a revision, and returns the newest revision.
func (r *Runner) reportChanges(rec *Record, seen int64) int64 {
	for _, c := range rec.Log {
		if c.Revision > seen {
			r.changeObserver(c)
			seen = c.Revision
		}
	}
	return seen
}

// executeCurrentState does the work for the present state and returns the resulting input. It returns "" if another
// process has changed the release first, or if there is nothing to do now.
func (r *Runner) executeCurrentState(ctx context.Context, rec *Record, health *healthWatcher) (in Input, why string, err error) {
	if rec.State.Status == Aborting || rec.State.Status == Running && rec.State.IsRollback() {
		ctx = r.announceDelays(ctx, rec, reasonToGoBack(rec.Log))
	}
	switch rec.State.Status {
	case Aborting:
		return r.runUntilReleaseChanges(ctx, rec, Done, r.abort)
	case Running:
		if rec.MayBegin(time.Now()) || r.hasStepBegun(ctx, rec) {
			return r.runUntilReleaseChanges(ctx, rec, Done, health.executeStep)
		}
	case Holding:
		return r.runUntilReleaseChanges(ctx, rec, Elapsed, health.withHealthChecks(r.withProcessTracking(func(ctx context.Context, rec *Record) error {
			return r.awaitGates(ctx, rec, rec.Step().Gates, r.newGateSubject(rec, nil, nil), health.holdEndTime)
		})))
	}
	return r.runUntilReleaseChanges(ctx, rec, "", health.withHealthChecks(r.withProcessTracking(r.waitForWindowOrCancel)))
}

// waitForWindowOrCancel blocks until ctx ends, or until a time window opens for a step that waits for one.
func (r *Runner) waitForWindowOrCancel(ctx context.Context, rec *Record) error {
	for sleep(ctx, r.pollInterval) == nil {
		if rec.State.Status == Running && (rec.MayBegin(time.Now()) || r.hasStepBegun(ctx, rec)) {
			break
		}
	}
	return nil
}

// runUntilReleaseChanges runs f until it returns, or until an operator or another runner changes the release. If f
// succeeds, it returns the input in then.
func (r *Runner) runUntilReleaseChanges(ctx context.Context, rec *Record, then Input, f func(context.Context, *Record) error) (Input, string, error) {
	inner, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	done := make(chan error, 1)
	go func() { done <- r.withEditChecks(f)(inner, rec) }()
	ended := false
	poller := r.store.With(store.WithRetryTimeout(0)) // an outage must not hide the result of f
	for {
		select {
		case err := <-done:
			rec.failure = err
			switch i, isInterrupted := errors.AsType[*interruption](err); {
			case ctx.Err() != nil:
				return "", "", context.Cause(ctx)
			case ended, errors.Is(err, store.ErrFenced):
				return r.resultOfInterruptedStep(ctx, rec, err)
			case errors.Is(err, sdk.ErrConflict): // another runner or an operator was faster; the next call of do detects which
				return "", "", sleep(ctx, r.pollInterval)
			case errors.Is(err, ErrIllegal) && rec.State.Status == Aborting:
				return inputAbortTooLate, err.Error(), nil
			case isInterrupted && i.input == Shift:
				return Shift, i.why, nil
			case isInterrupted:
				return i.input, rec.withConfigNames(i.why), nil
			case errors.Is(err, errConfigEdited):
				return GateBad, err.Error(), nil
			case err != nil:
				if g, isGate := errors.AsType[*GateError](err); isGate && !g.Harmless {
					return GateBad, rec.withConfigNames(err.Error()), nil
				}
				return Fail, err.Error(), nil
			}
			return then, "", nil
		case <-time.After(r.pollInterval):
			if text, err := poller.Load(inner, Prefix+rec.Channel); err == nil && text != rec.storedText && !ended {
				ended = true
				cancel(errReleaseChanged)
			}
		}
	}
}

var errReleaseChanged = errors.New("the release was changed by another process")

// resultOfInterruptedStep returns the result of a step that was interrupted. If the channel has a higher fence but
// the release has not changed, an operator has changed the channel by hand: the step fails.
func (r *Runner) resultOfInterruptedStep(ctx context.Context, rec *Record, err error) (Input, string, error) {
	now, loadErr := loadRecord(ctx, r.store, rec.Channel, nil)
	if loadErr != nil {
		return "", "", loadErr
	}
	if now.Revision == rec.Revision && err != nil {
		return Fail, err.Error(), nil
	}
	return "", "", nil
}

// sleep waits for the time d. It returns the cause if ctx ends first.
func sleep(ctx context.Context, d time.Duration) error {
	if pause.For(ctx, d) {
		return nil
	}
	return context.Cause(ctx)
}

func (r *Runner) loadChannel(ctx context.Context, channel string) (*sdk.Channel, error) {
	doc, err := r.store.Document(ctx, channel)
	return doc.Channel, err
}
