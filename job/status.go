package job

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Counts counts the runs of shards since the process started.
type Counts struct {
	Done    int64 // returned no error
	Failed  int64 // returned an error or panicked
	Stopped int64 // done or failed after their context had ended
	Late    int64 // done or failed, with another cause than [Scheduled]
	Missed  int64 // never started, see [MisfirePolicy]; counted by the process that starts the shard next
}

// Status is the state of a job in this process.
type Status struct {
	Job     string
	State   State
	Reason  string // explains the state to operators
	Next    time.Time
	Running int64
	Refused int64 // starts that the closed gate refused
	Counts  Counts
}

// coordinatorError is the current error of the coordinator and its start time.
type coordinatorError struct {
	err         error
	firstSeenAt time.Time
}

// recordCoordinatorResult stores the result of the last request to the coordinator, and logs when it starts to fail or
// recovers.
func (j *Job) recordCoordinatorResult(err error) {
	if errors.Is(err, context.Canceled) && j.ctx.Err() != nil {
		return
	}
	if err != nil {
		j.recordBlockedRun()
	}
	j.mu.Lock()
	was := j.coordinatorErr
	switch {
	case err == nil:
		j.coordinatorErr = coordinatorError{}
	case was.err == nil:
		j.coordinatorErr = coordinatorError{err, time.Now()}
	default:
		j.coordinatorErr.err = err
	}
	j.mu.Unlock()
	if errors.Is(err, sdk.ErrPermanent) != errors.Is(was.err, sdk.ErrPermanent) {
		j.gate.client.Recheck()
	}
	switch {
	case err != nil && was.err == nil:
		j.log.Warn("bluegreen: cannot assign the shards of a job; retrying", "error", err)
	case err == nil && was.err != nil:
		j.log.Info("bluegreen: shard assignment of a job has recovered", "after", time.Since(was.firstSeenAt).Round(time.Millisecond))
	}
}

// updateCoordinatorError stores why the process still starts no runs after the coordinator has answered
// again. It does nothing if the coordinator was reachable: then this state lasts only a moment.
func (j *Job) updateCoordinatorError(err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.coordinatorErr.err != nil {
		j.coordinatorErr.err = err
	}
}

// addPendingClaims changes the number of claims that this process still has to end.
func (j *Job) addPendingClaims(n int64) {
	j.mu.Lock()
	j.pendingClaims += n
	none := j.pendingClaims == 0
	j.mu.Unlock()
	if none && j.gate.Open() != nil {
		j.gate.client.Recheck()
	}
}

func (j *Job) setCancelFunc(it *shardState, stop context.CancelCauseFunc) {
	j.mu.Lock()
	defer j.mu.Unlock()
	it.cancelRun = stop
}

// countRun adds a finished run to the counters. cause is the reason why its context ended, or nil.
func (j *Job) countRun(r *shardRun, err, cause error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if err == nil {
		j.counts.Done++
	} else {
		j.counts.Failed++
	}
	if cause != nil {
		j.counts.Stopped++
	}
	if r.cause != Scheduled {
		j.counts.Late++
	}
}

// Status returns the current state and the counters of the job.
func (j *Job) Status() Status {
	s := Status{Job: j.name}
	if j.localMember.Lane == "" {
		s.Next = j.schedule.Next(j.cfg.now())
	}
	s.State, s.Reason = j.state()
	j.mu.Lock()
	s.Counts = j.counts
	j.mu.Unlock()
	j.gate.mu.Lock()
	defer j.gate.mu.Unlock()
	s.Running, s.Refused = j.gate.activeRuns, j.gate.refusedStarts
	return s
}

// state returns the state of the job in this process and the reason for it.
func (j *Job) state() (State, string) {
	closed := j.gate.Open()
	j.gate.mu.Lock()
	running := j.gate.activeRuns
	j.gate.mu.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	quiet := running == 0 && j.pendingClaims == 0
	a := j.agreement
	switch {
	case closed != nil && j.gate.client.Rules().Origin() == sdk.NotLoaded:
		return Starting, closed.Error()
	case closed != nil && quiet:
		return Drained, closed.Error()
	case closed != nil && j.cfg.drainLimit > 0 && !j.drainStartedAt.IsZero() && time.Since(j.drainStartedAt) > j.cfg.drainLimit:
		return Overdue, closed.Error()
	case closed != nil:
		return Draining, closed.Error()
	case j.coordinatorErr.err != nil && time.Since(j.coordinatorErr.firstSeenAt) >= leaseTimeout:
		return Fenced, j.coordinatorErr.err.Error()
	case a != nil && a.Hold != nil:
		return Held, strings.TrimSpace("by " + a.Hold.By + " " + a.Hold.Reason)
	case a != nil && !a.acceptsDefinition(j.definition.String(), j.localMember.Lane):
		return Held, fmt.Sprintf("the active job definition (%v) differs from the definition in this process (%v)", a.Definition, j.definition)
	case j.localMember.Lane != "" && quiet:
		return Waiting, fmt.Sprintf("the process is in lane %s and runs the job only on request; scheduled runs take place in the baseline", j.localMember.Lane)
	case j.localMember.Lane == "" && a == nil:
		return Starting, "the processes have not agreed on a shard assignment yet"
	}
	return Active, ""
}

// unfinishedError returns an error with the number of runs and claims that are left after a shutdown.
func (j *Job) unfinishedError() error {
	j.gate.mu.Lock()
	running := j.gate.activeRuns
	j.gate.mu.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	return fmt.Errorf("%d shards are still running, and %d claims have not been released", running, j.pendingClaims)
}

// jobPart reports a job to the client.
type jobPart struct{ *Job }

var _ sdk.Worker = jobPart{}

// Behind implements [sdk.Part]. It returns nil, because the gate applies new rules immediately.
func (p jobPart) Behind(*sdk.Channel) []sdk.Blocker { return nil }

// Work implements [sdk.Worker]. A shard counts as running as soon as the process tries to claim it.
func (p jobPart) Work(ch *sdk.Channel) []sdk.Work {
	w := p.gate.reportWork(ch)
	if state, _ := p.state(); w.State != wiretext.JobFinishing {
		w.State = string(state)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	w.Pending = p.pendingClaims
	return []sdk.Work{w}
}
