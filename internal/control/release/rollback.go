package release

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Caller is the kind of process that asks for a rollback.
type Caller int

// The kinds of callers.
const (
	// Command calls [Runner.Run] right after [Runner.Rollback], and ends with it.
	Command Caller = iota
	// IdleService stays, and runs the release as soon as no other process does.
	IdleService
	// RunningService stays, and runs the release already. So one of the heartbeats is its own.
	RunningService
	// Viewer runs no release.
	Viewer
)

// WithCaller sets the kind of this process. The default is [Command].
func WithCaller(c Caller) Option { return optionFunc(func(r *Runner) { r.caller = c }) }

// Unasked returns a runner for a program that rolls back without an operator. After an abort by a gate, its rollback is the
// one that the runner of the release would begin, with its trial. A release that its runner has left gets that trial too.
func (r *Runner) Unasked() *Runner {
	unasked := *r
	unasked.isUnasked = true
	return &unasked
}

// WithAbortStarter lets the abort of a rollback continue in the background.
func WithAbortStarter(start AbortStarter) Option {
	return optionFunc(func(r *Runner) { r.startAbort = start })
}

// AbortStarter starts [Runner.Abort] with [WithDecidedOn]. It may return as soon as the traffic has moved.
type AbortStarter func(ctx context.Context, channel string, decidedOn int64, why string) error

// RollbackCourse says how far a caller takes a rollback.
type RollbackCourse int

// The courses. The first three store the rollback.
const (
	// RunsHere means that the caller's runner or a controller executes all steps.
	RunsHere RollbackCourse = iota
	// WaitsAtDeployment means that the caller's runner shifts the traffic as far as it can. It then waits until it is given
	// the deployment.
	WaitsAtDeployment
	// HandsOver means that another process deploys, because the caller cannot.
	HandsOver
	// OnlyAborts means that no process can deploy. The old code gets all traffic, and the release is aborted.
	OnlyAborts
	// ChangesNothing means that no process can deploy, and that users can get the old code only by a deployment.
	ChangesNothing
)

// chooseCourse returns the course of a rollback. isBegun means that the release is in its rollback already.
func chooseCourse(p *RollbackPreview, caller Caller, isBegun bool, canHandOver func() bool) RollbackCourse {
	switch {
	case p.CannotDeploy == "":
		return RunsHere
	case caller == Viewer, canHandOver():
		return HandsOver
	case p.Aborts && p.LacksCommand && caller != Command: // a command would leave a rollback without a runner
		return WaitsAtDeployment
	case p.Aborts:
		return OnlyAborts
	case p.LacksCommand && (p.ShiftsFirst || isBegun):
		return WaitsAtDeployment
	}
	return ChangesNothing
}

// CanHandOver reports whether another process runs the release, and does not wait for a command itself. It returns false
// after an error, so that the caller does what it can alone.
func (r *Runner) CanHandOver(ctx context.Context, rec *record.Record) bool {
	if rec.State.Over() {
		return false
	}
	list, err := lease.Load(ctx, r.store, rec.Channel)
	if err != nil || list.Release != rec.Release() {
		return false
	}
	others := 0
	if r.caller == RunningService {
		others--
	}
	for i := range list.Runners {
		if isHeartbeatRecent(&list.Runners[i]) {
			others++
		}
	}
	return others > 0 && (!rec.State.IsRollback() || !list.BlockedAt(rec.Revision, time.Now()).LacksCommand)
}

// RollbackResult is what [Runner.Rollback] has done.
type RollbackResult struct {
	// Record is the release with its rollback, before any step of it. It is nil if no rollback is stored.
	Record *record.Record
	// HasAborted means that this call has sent all traffic to the old code.
	HasAborted bool
	// AbortError says why it could not do that for a stored rollback. Each runner repeats the abort.
	AbortError error
}

// Rollback takes the course of a preview. It stores the rollback, or continues one that has begun. If the old code still
// runs, that gets all traffic without any other process, which may have just died. Only the runner of a [Command] does
// that itself, with its first step. After an error, no rollback is stored.
func (r *Runner) Rollback(ctx context.Context, p *RollbackPreview, why string) (done RollbackResult, err error) {
	switch p.Course {
	case ChangesNothing:
		return done, nil
	case OnlyAborts:
		err = r.abortForRollback(ctx, p.channel, r.expectedRevision, why)
		return RollbackResult{HasAborted: err == nil}, err
	}
	rec, err := r.Submit(ctx, p.channel, record.Rollback, why)
	if isBegun := errors.Is(err, record.ErrIllegal) && rec != nil && rec.State.IsRollback(); err != nil && !isBegun {
		return done, err
	}
	done.Record = rec
	runsAtOnce := r.caller == Command && p.Course != HandsOver && !r.isRunByController(rec)
	if rec.State.Status == record.Aborting && !runsAtOnce {
		err = r.abortForRollback(ctx, p.channel, 0, why)
		if done.HasAborted = err == nil; !errors.Is(err, record.ErrIllegal) { // otherwise a runner was faster
			done.AbortError = err
		}
	}
	return done, nil
}

func (r *Runner) abortForRollback(ctx context.Context, channel string, decidedOn int64, why string) error {
	if r.startAbort != nil {
		return r.startAbort(ctx, channel, decidedOn, why)
	}
	aborting := *r
	aborting.expectedRevision = decidedOn
	_, err := aborting.Abort(ctx, channel, why)
	return err
}

var textHandsOver = message.Declare("rollback.hands-over", "the process that runs the release deploys the old code, because this one cannot: %s")

// HandOverText says why another process deploys.
func (p *RollbackPreview) HandOverText() message.Message { return textHandsOver.New(p.CannotDeploy) }
