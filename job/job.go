package job

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rules/standin"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Func runs a shard. It must return when its context ends; [context.Cause] gives the reason. The
// function runs inside a new request: the calls and messages that it sends carry the request's
// decisions and trace.
type Func func(ctx context.Context, shard Shard) error

// Shard is one run of one shard of a job.
type Shard struct {
	Job       string
	Number    int       // from 0 to Total-1
	Total     int       // number of shards of the job
	Parameter string    // see [WithParameters]
	Fire      time.Time // trigger time
	// Token is greater than the token of every earlier start of the shard. A database that stores
	// the greatest token it has seen can reject writes of a process that was frozen for so long
	// that another process has replaced it.
	Token int64
	Color sdk.Color // colour of this process
	Cause Cause
}

// Reasons why the context of a run ends, other than the timeout of [WithTimeout]. [context.Cause]
// returns them. At the deadline of an abort or a rollback, it returns [sdk.ErrWithdrawn].
var (
	errFenced   = errors.New("the claim could not be renewed: another process may take over the shard")
	errTaken    = errors.New("another process has taken over the shard")
	errDraining = errors.New("the run exceeded the drain limit of the job")
	errStopping = errors.New("the process is stopping")
)

// Job is one job in this process. Its methods may be called concurrently.
type Job struct {
	name        string
	schedule    Schedule
	definition  Definition
	runFunc     Func
	cfg         config
	gate        *Gate
	coordinator Coordinator // for the agreement and the members
	claimStore  Coordinator // for the claims of the shards
	localMember Member
	dataID      string // DataID of the job
	log         *slog.Logger
	createdAt   time.Time

	ctx            context.Context // ends when the job must start no more runs
	cancel         context.CancelFunc
	runsCtx        context.Context // ends when the active runs must stop
	cancelRuns     context.CancelCauseFunc
	shutdownCtx    context.Context // ends when the time for the shutdown is over
	endShutdown    context.CancelFunc
	wake           wake.Signal
	loopDone       chan struct{} // closed when reconcileLoop has returned
	claimSlots     chan struct{} // limits concurrent claims, see maxConcurrentClaims
	activeAttempts sync.WaitGroup

	otherColorAbsence standin.Vacancy // used only by reconcileLoop

	mu                     sync.Mutex
	agreement              *Agreement // newest one that this process has read or written
	agreementSeenAt        time.Time  // when this process first saw its revision
	shards                 []*shardState
	pendingClaims          int64 // claims that this process still has to end
	drainStartedAt         time.Time
	definitionMismatchTime time.Time // since when no member has the definition of the agreement
	coordinatorErr         coordinatorError
	blockedRun             blockedRun
	counts                 Counts
	longestRun             time.Duration
	cachedMissedRuns       missedRuns // last result of findMissedRuns
}

// maxConcurrentClaims is how many shards a process claims at the same time.
const maxConcurrentClaims = 16

// New creates a job that calls run for each shard at the times of the schedule. The name identifies
// the job within its service; items is the number of shards. The job runs until the client shuts
// down: it then begins no run, and phase sdk.StopJobs waits for the active ones. It has one goroutine,
// and two more for each active run: one calls run, the other renews the claim. If arguments are
// invalid, the error lists all problems.
//
// A service calls cron.Add or cron.AddShards instead, which coordinate the processes through Nacos.
// A job of New runs all its shards in every process, unless it has [WithCoordinator]. Use New for such a
// job, for a schedule of [Every], or if you need the returned [Job].
func New(tracer *tracing.Tracer, name string, schedule Schedule, items int, run Func, opts ...Option) (*Job, error) {
	cfg := newConfig(opts)
	if err := cfg.check(name, schedule, items, run); err != nil {
		return nil, fmt.Errorf("job %s: %w", name, err)
	}
	j := &Job{
		name: name, schedule: schedule, definition: Definition{Schedule: schedule.String(), Items: items}, runFunc: run, cfg: cfg,
		gate: newGate(tracer, name, true), coordinator: cfg.coordinator, wake: wake.NewSignal(), loopDone: make(chan struct{}),
		claimSlots: make(chan struct{}, maxConcurrentClaims), createdAt: time.Now(),
	}
	if j.coordinator == nil {
		j.coordinator = &Memory{}
	}
	if j.claimStore = j.coordinator; !cfg.usesClaims {
		j.claimStore = &Memory{}
	}
	client, id := j.gate.client, j.gate.identity
	j.log = client.Logger().With("job", name)
	schedule.warnOfQuartz(j.log)
	j.dataID = DataID(id.Service, name)
	j.localMember = Member{ID: id.Boot, Color: id.Color, Lane: id.Lane, Version: id.Version, Host: id.Host, Definition: j.definition.String(), UsesClaims: cfg.usesClaims}
	j.ctx, j.cancel = context.WithCancel(context.Background())
	j.runsCtx, j.cancelRuns = context.WithCancelCause(context.Background())
	j.shutdownCtx, j.endShutdown = context.WithCancel(context.Background())
	go j.reconcileLoop()
	client.AddPart(sdk.KindJob, jobPart{j})
	client.AddPart(inventory.JobProgressSection, sdk.SectionFunc(j.progressSection))
	own := inventory.Inventory{Jobs: map[string]string{name: j.definition.String()}}
	if cfg.coordinator != nil {
		own.Shards = map[string]int{name: items}
	}
	client.AddPart(inventory.Section, sdk.SectionFunc(inventory.Part(func() inventory.Inventory { return own })))
	client.OnShutdown(stopphase.Jobs, "job "+name, j.stop)
	return j, nil
}

// reconcileLoop reconciles the job after each change and at each trigger time, until the job stops.
func (j *Job) reconcileLoop() {
	defer close(j.loopDone)
	defer j.gate.client.Subscribe(func(*sdk.Rules) { j.wake.Notify() })()
	leave := j.reconcileMembership(nil)
	defer func() {
		if leave != nil {
			leave()
		}
	}()
	defer j.watchChanges()()
	for j.ctx.Err() == nil {
		leave = j.reconcileMembership(leave)
		next := shorterDelay(j.reconcileColorFailover(), j.reconcileRequestedRun())
		pause.Until(j.ctx, j.wake, shorterDelay(next, j.reconcileShards()))
	}
}

// reconcileMembership keeps a barred process off the member list, because the others would assign shards to it. It
// takes and returns the function that leaves the list; nil means that the process is no member.
func (j *Job) reconcileMembership(leave func()) func() {
	switch isBarred := j.gate.client.Rules().IsBarred(j.gate.identity); {
	case isBarred && leave != nil:
		leave()
		return nil
	case !isBarred && leave == nil:
		return j.joinMemberList()
	}
	return leave
}

// joinMemberList adds the process to the member list, with retries until it succeeds.
func (j *Job) joinMemberList() (leave func()) {
	for delays := retryBackoff.Start(); j.ctx.Err() == nil; {
		ctx, cancel := context.WithTimeout(j.ctx, requestTimeout)
		leave, err := j.coordinator.Join(ctx, j.dataID, j.localMember)
		cancel()
		if err == nil {
			return func() {
				ctx, cancel := context.WithTimeout(j.shutdownCtx, requestTimeout)
				defer cancel()
				if err := leave(ctx); err != nil {
					j.log.Warn("bluegreen: cannot leave the member list of a job; shards may still be assigned to this stopping process", "error", err)
				}
			}
		}
		j.recordCoordinatorResult(err)
		pause.For(j.ctx, delays.Next())
	}
	return func() {}
}

// watchChanges triggers a reconciliation when the agreement or the members change.
func (j *Job) watchChanges() (stop func()) {
	stops := []func(){}
	doc, err := j.coordinator.Watch(j.dataID, func(text string) {
		if a, err := ParseAgreement(text); err == nil && a != nil { // an operator may have requested a run
			if was := j.lastAgreement(); was == nil || a.Revision > was.Revision {
				j.storeAgreement(a)
			}
		}
		j.wake.Notify()
	})
	if err == nil {
		stops = append(stops, doc)
	}
	members, errMembers := j.coordinator.WatchMembers(j.dataID, func() { j.wake.Notify() })
	if errMembers == nil {
		stops = append(stops, members)
	}
	if err := errors.Join(err, errMembers); err != nil {
		j.log.Warn("bluegreen: cannot watch a job for changes; they take effect at the next trigger time", "error", err)
	}
	return func() {
		for _, s := range stops {
			s()
		}
	}
}

// stop ends the job: it starts no more runs, and active runs have until shortly before the deadline
// of ctx.
func (j *Job) stop(ctx context.Context) error {
	j.gate.close()
	j.cancel()
	defer context.AfterFunc(ctx, j.endShutdown)()
	defer j.endShutdown()
	if deadline, ok := ctx.Deadline(); ok {
		warn := time.AfterFunc(max(0, time.Until(deadline)-shutdownMargin), func() { j.cancelRuns(errStopping) })
		defer warn.Stop()
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		<-j.loopDone
		j.activeAttempts.Wait()
	}()
	select {
	case <-done:
		j.cancelRuns(errStopping)
		return nil
	case <-ctx.Done():
		j.cancelRuns(errStopping)
		return fmt.Errorf("%w: %w", j.unfinishedError(), context.Cause(ctx))
	}
}

// shutdownMargin is how long before the end of a shutdown the contexts of active runs end.
const shutdownMargin = 2 * time.Second

// requestTimeout is the timeout of a request to the coordinator.
const requestTimeout = 5 * time.Second

// retryBackoff spaces the retries of a failed request to the coordinator.
var retryBackoff = backoff.Policy{First: 250 * time.Millisecond, Max: 10 * time.Second, Jitter: true}
