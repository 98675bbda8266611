package job

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Errors of starting work.
var (
	// ErrClosed reports that this process must not start work: its colour is not at stage full, it
	// is in a lane, it is barred (see [sdk.Rules.IsBarred]), or the rules have not been read yet.
	ErrClosed = errors.New("this process may not start jobs")
	// errPanic wraps the value with which a run panicked.
	errPanic = errors.New("panic")
)

// tracerName is the name of this package in OpenTelemetry.
const tracerName = "github.com/bluegreen-go/bluegreen/job"

// Gate allows work to start only while the colour of this process is at stage full, and counts the
// active work. Use it in a program that has its own scheduler; jobs of [New] contain a gate. A gate
// needs no goroutine and closes at the moment when the process applies the rules. Its methods may
// be called concurrently.
//
// The gate must come before anything that selects one process for a run. Take a distributed lock
// inside the gate, and let a central scheduler check [Gate.Open] before it selects the process.
// Otherwise a closed process is selected, and its run is lost.
type Gate struct {
	name         string
	tracer       *tracing.Tracer
	client       *sdk.Client
	identity     sdk.Identity
	opensInLanes bool // also opens in a lane
	// isOtherColorAbsent is set by the gate's job while the colour at stage full has no process for it.
	isOtherColorAbsent atomic.Bool
	// hasRequestedRun is set by the gate's job, see [Job.reconcileRequestedRun].
	hasRequestedRun atomic.Bool
	// hasLoggedRefusal is set from the first refusal of [Gate.Enter] until its next success.
	hasLoggedRefusal atomic.Bool

	deadline    *runDeadline
	processRuns *stopphase.Runs

	mu            sync.Mutex
	activeRuns    int64
	ownRuns       int64 // the active runs whose context this package ends
	startCount    int64
	refusedStarts int64
	history       *gateHistory  // a pointer, so that Gate stays comparable
	isStopped     bool          // by the shutdown
	idle          chan struct{} // closed when no work is active; nil unless stop waits for it
}

// NewGate returns a gate for work that starts from time to time. The agent report of the process
// lists it as a job with the given name. The shutdown of the client closes the gate and waits for
// active work. The only option that applies to gates is [WithLanes].
//
// Use a gate if you keep your own scheduler. Otherwise, add the job with cron.Add.
func NewGate(tracer *tracing.Tracer, name string, opts ...Option) *Gate {
	g := newGate(tracer, name, newConfig(opts).runsInLanes)
	g.client.AddPart(sdk.KindJob, gatePart{g})
	g.client.AddPart(inventory.GateSection, sdk.SectionFunc(g.historySection))
	own := inventory.Inventory{Jobs: map[string]string{name: ""}}
	g.client.AddPart(inventory.Section, sdk.SectionFunc(inventory.Part(func() inventory.Inventory { return own })))
	g.client.OnShutdown(stopphase.Jobs, "job "+name, g.stop)
	return g
}

func newGate(tracer *tracing.Tracer, name string, laned bool) *Gate {
	client := tracer.Client()
	return &Gate{
		name: name, tracer: tracer, client: client, identity: client.Identity(), opensInLanes: laned,
		deadline: runDeadlineOf(client), processRuns: client.Process().JobRuns, history: &gateHistory{knownSince: time.Now()},
	}
}

// Enter requests permission to start work. The caller must call leave when the work is finished. If
// the gate is closed, Enter returns an [ErrClosed] with the reason, and reports a refused run to the
// release. Use [Gate.Open] to check the gate when no run is due.
func (g *Gate) Enter() (leave func(), err error) {
	defer func() {
		if wasLogged := g.hasLoggedRefusal.Swap(err != nil); err != nil && !wasLogged {
			g.client.Logger().Info("bluegreen: refusing the runs of a job until its gate opens; another process must start them", "reason", err)
		}
	}()
	if err := g.enter(); err != nil {
		return nil, err
	}
	if err := g.confirmStart(); err != nil {
		g.leave()
		return nil, err
	}
	return sync.OnceFunc(g.leave), nil
}

// enter counts one more running unit of work, unless the gate is closed. The check and the count
// are under the same lock, so a closed gate without running work cannot hide a start.
func (g *Gate) enter() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	err := g.closedReason()
	if err == nil && !g.processRuns.Begin() { // the shutdown has reached the workers before this gate
		g.isStopped = true
		err = g.closedReason()
	}
	if err != nil {
		g.refusedStarts++
		g.history.addRefusal(time.Now())
		return err
	}
	if g.activeRuns++; g.activeRuns == 1 {
		g.history.beginRuns(time.Now())
	}
	return nil
}

// confirmStart counts work that has entered as started, unless the gate was closed in the meantime.
func (g *Gate) confirmStart() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := g.closedReason(); err != nil {
		g.refusedStarts++
		return err
	}
	g.startCount++
	return nil
}

// close closes the gate permanently.
func (g *Gate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isStopped = true
}

func (g *Gate) leave() {
	g.mu.Lock()
	g.activeRuns--
	g.processRuns.End()
	g.history.extendRuns(time.Now())
	last, closed := g.activeRuns == 0, g.closedReason() != nil
	if last && g.idle != nil {
		close(g.idle)
		g.idle = nil
	}
	g.mu.Unlock()
	if last && closed {
		g.client.Recheck()
	}
}

// Open returns nil if work may start now, and otherwise an [ErrClosed] with the reason.
func (g *Gate) Open() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.closedReason()
}

// closedReason returns the reason why no work may start, or nil. The caller holds g.mu.
func (g *Gate) closedReason() error {
	if g.isStopped {
		return fmt.Errorf("%s: %w: the process is stopping", g.name, ErrClosed)
	}
	rules := g.client.Rules()
	if rules.IsBarred(g.identity) {
		return fmt.Errorf("%s: %w: a release has deployed this process, but it has no colour; restart it with BLUE_GREEN_COLOR", g.name, ErrClosed)
	}
	stage := rules.StageOf(g.identity.Service, g.identity.Color)
	if stage == sdk.Full && g.identity.Lane == "" || g.isCoveringOtherColor(rules) || g.opensBeforeStageFull(rules) {
		return nil
	}
	if rules.Origin() == sdk.NotLoaded {
		return fmt.Errorf("%s: %w: the rules have not been loaded yet", g.name, ErrClosed)
	}
	if g.identity.Lane != "" {
		if why := g.laneClosedReason(rules); why != "" {
			return fmt.Errorf("%s: %w: %s", g.name, ErrClosed, why)
		}
		return nil
	}
	ch := rules.ActiveChannel(g.identity.Service)
	return fmt.Errorf("%s: %w: colour %s is at stage %s in channel %s, revision %d", g.name, ErrClosed, g.identity.Color, stage, ch.Name, ch.Revision)
}

// laneClosedReason returns the reason why no work may start in a process that is in a lane, or "".
func (g *Gate) laneClosedReason(rules *sdk.Rules) string {
	if why := rules.LaneProblem(g.identity); why != "" {
		return why
	}
	if l, _ := rules.Lane(g.identity.Lane); l.Closing {
		return "lane " + g.identity.Lane + " is closing"
	}
	if !g.opensInLanes {
		return "the process is in lane " + g.identity.Lane + ", and timed jobs run only in the baseline"
	}
	return ""
}

// reportWork returns the state of the gate for the agent report.
func (g *Gate) reportWork(ch *sdk.Channel) sdk.Work {
	w := sdk.Work{Name: g.name}
	if now := g.client.Rules().Channel(ch.Name); now != nil { // read the revision before the state that depends on it
		w.Revision = now.Revision
	}
	mayFinish := g.deadline.update()
	g.mu.Lock()
	defer g.mu.Unlock()
	w.Drained, w.Running, w.Starts = g.closedReason() != nil, g.activeRuns, g.startCount
	switch {
	case !w.Drained:
		w.State = string(Active)
	case w.Running > 0 && w.Running == g.ownRuns && mayFinish:
		w.State = wiretext.JobFinishing
	case w.Running > 0:
		w.State = string(Draining)
	default:
		w.State = string(Drained)
	}
	return w
}

// gatePart reports a gate to the client.
type gatePart struct{ *Gate }

var _ sdk.Worker = gatePart{}

// Behind implements [sdk.Part]. It returns nil, because a gate applies new rules immediately.
func (g gatePart) Behind(*sdk.Channel) []sdk.Blocker { return nil }

// Work implements [sdk.Worker].
func (g gatePart) Work(ch *sdk.Channel) []sdk.Work { return []sdk.Work{g.reportWork(ch)} }

// stop closes the gate permanently and waits until no work is active.
func (g *Gate) stop(ctx context.Context) error {
	g.close()
	g.mu.Lock()
	running := g.activeRuns
	if running == 0 {
		g.mu.Unlock()
		return nil
	}
	if g.idle == nil {
		g.idle = make(chan struct{})
	}
	idle := g.idle
	g.mu.Unlock()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%d runs are still active: %w", running, context.Cause(ctx))
	}
}

// Func returns a function for other schedulers. It calls f if the gate is open, and does nothing
// otherwise. f runs inside a new request: the calls and messages that f sends carry the request's
// decisions and trace. Errors and panics of f are logged, except for [ErrSkipped]. Its context ends
// with [sdk.Client.WorkContext], unless an abort finds the same version on both colours.
//
//	c.AddFunc("@hourly", gate.Func(report))                                           // robfig/cron
//	s.NewJob(gocron.DurationJob(time.Hour), gocron.NewTask(gate.Func(report))) // go-co-op/gocron
func (g *Gate) Func(f func(context.Context) error) func() {
	return func() {
		leave, err := g.Enter()
		if err != nil {
			return
		}
		defer leave()
		if err := g.runAsRequest(g.deadline.context(), g.identity.Lane, nil, f); err != nil {
			g.client.Logger().Error("bluegreen: job failed", "job", g.name, "error", err)
		}
	}
}

// runAsRequest runs f as the root of a request in a lane, or in the baseline if lane is "", and in its own
// span. It returns a panic as an error.
func (g *Gate) runAsRequest(ctx context.Context, lane string, attributes sdk.Attributes, f func(context.Context) error) (err error) {
	g.countOwnRun(1)
	defer g.countOwnRun(-1)
	ctx, span := otel.Tracer(tracerName).Start(ctx, "job "+g.name, trace.WithNewRoot())
	defer span.End()
	if ColorOfLane(lane) != sdk.Neutral {
		lane = ""
	}
	ctx, trail := g.tracer.StartIn(lostcontext.Mark(ctx), lane, attributes)
	g.tracer.Handle(trail, tracing.Operation{Kind: sdk.KindJob, Name: g.name}, func() tracing.Result {
		if err = callRecovering(ctx, f); errors.Is(err, ErrSkipped) {
			err = nil
			return tracing.Result{IsRetry: true} // the other process has the first attempt, and only that one is judged
		}
		if err != nil {
			trail.RecordError(err)
			span.SetStatus(codes.Error, err.Error())
		}
		// A run that was stopped says nothing about its code.
		return tracing.Result{Failed: err != nil && !errors.Is(ctx.Err(), context.Canceled)}
	})
	return err
}

func (g *Gate) countOwnRun(n int64) {
	g.deadline.runs.Add(n)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.ownRuns += n
}

// callRecovering calls f and returns its panic as an error.
func callRecovering(ctx context.Context, f func(context.Context) error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v\n%s", errPanic, p, debug.Stack())
		}
	}()
	return f(ctx)
}
