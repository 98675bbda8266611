package elasticjob

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// reconciler keeps the servers of one job in the required state. A single goroutine reads, evaluates
// and writes the job.
type reconciler struct {
	drainer *Drainer
	name    string
	ctx     context.Context
	cancel  context.CancelFunc
	wake    wake.Signal
	history checkHistory // only used by the goroutine

	// Guarded by the drainer's mu.
	hasChecked     bool
	desired        sdk.PerColor[desiredState] // the requirements on which lastEvaluation is based
	lastEvaluation evaluation
}

func (d *Drainer) startReconciler(name string) *reconciler {
	k := &reconciler{drainer: d, name: name, wake: wake.NewSignal()}
	k.ctx, k.cancel = context.WithCancel(d.ctx)
	d.wg.Go(k.run)
	return k
}

func (k *reconciler) run() {
	for k.ctx.Err() == nil {
		pause.Until(k.ctx, k.wake, k.reconcile())
	}
}

const (
	// maxWriteRounds limits how often a check is repeated because the reconciler has written something.
	maxWriteRounds = 5
	// drainedPollFactor is the factor by which drained jobs are checked less often. A server that starts wakes
	// the reconciler.
	drainedPollFactor = 5
)

// reconcile brings the job to the required state and publishes its status. It evaluates intermediate
// states but does not publish them: a server that has just started is enabled for a moment, which
// means nothing by itself. reconcile returns the delay until the next call; 0 means to wait for a
// change.
func (k *reconciler) reconcile() (wait time.Duration) {
	wants := k.drainer.desiredStates()
	closed := wants.Blue.Closed || wants.Green.Closed
	if !wants.Blue.Known && !wants.Green.Known {
		return 0
	}
	watch := closed || k.needsWatches()
	for range maxWriteRounds {
		s, err := k.drainer.tree.readJob(k.name, watch)
		if k.ctx.Err() != nil {
			return 0
		}
		if err != nil {
			if isPermanent(err) {
				k.publishStatus(wants, failedEvaluation(wants, Unknown, err))
			}
			return k.drainer.cfg.Poll
		}
		k.drainer.markReachable()
		before := k.history
		var j evaluation
		j, k.history = evaluate(k.drainer.cfg, time.Now(), s, wants, before)
		if len(j.Writes) == 0 {
			k.publishStatus(wants, j)
			return k.recheckDelay(closed || !watch && k.needsWatches(), j)
		}
		if err := k.applyWrites(j.Writes); err != nil {
			k.history.serverEnabledAt = timeOrDefault(k.history.serverEnabledAt, before.serverEnabledAt) // repeat the check of the shards
			k.drainer.log.Warn("bluegreen: cannot write the nodes of an ElasticJob job in ZooKeeper", "job", k.name, "error", err)
			if isPermanent(err) {
				k.publishStatus(wants, j.withReason(wants, Reason{State: Stuck, Item: -1, Text: "cannot write to ZooKeeper: " + err.Error()}))
			}
			return k.drainer.cfg.Poll
		}
	}
	return k.drainer.cfg.Poll // other programs also write; publish the status after the next check
}

// recheckDelay returns the delay until the next check of a job that is in the required state.
func (k *reconciler) recheckDelay(more bool, j evaluation) time.Duration {
	switch {
	case k.isAwaitingShards() && !k.history.lastSnapshot.Resharding: // a watch reports the end of a resharding
		return k.drainer.cfg.Poll
	case !more:
		return 0
	case j.Status.Blue.State <= Drained && j.Status.Green.State <= Drained:
		return drainedPollFactor * k.drainer.cfg.Poll
	default:
		return k.drainer.cfg.Poll
	}
}

// needsWatches reports whether the job must be watched even if no colour is drained: it has records
// of disabled servers, or an enabled server waits for shards.
func (k *reconciler) needsWatches() bool {
	return k.isAwaitingShards() || k.history.lastSnapshot != nil && len(k.history.lastSnapshot.Records) > 0
}

// isAwaitingShards reports whether a server was enabled and its shards have not been checked yet.
func (k *reconciler) isAwaitingShards() bool { return !k.history.serverEnabledAt.IsZero() }

func (k *reconciler) applyWrites(writes []write) error {
	for _, w := range writes {
		err := k.drainer.tree.applyWrite(k.name, w)
		if isConflict(err) {
			continue // the next check reads the current state
		}
		if err != nil {
			return err
		}
		switch w.action {
		case actionDisable:
			k.drainer.log.Info("bluegreen: ElasticJob server disabled", "job", k.name, "server", w.ip)
		case actionEnable:
			k.drainer.log.Info("bluegreen: ElasticJob server enabled", "job", k.name, "server", w.ip)
		case actionReshard:
			k.drainer.log.Info("bluegreen: resharding requested", "job", k.name)
		case actionDeleteRecord:
		}
	}
	return nil
}

// failedEvaluation returns the evaluation for a job that could not be read.
func failedEvaluation(wants sdk.PerColor[desiredState], s State, err error) evaluation {
	return evaluation{}.withReason(wants, Reason{State: s, Item: -1, Text: err.Error()})
}

// withReason adds a reason. The reason affects the state of the colours that must be drained.
func (j evaluation) withReason(wants sdk.PerColor[desiredState], r Reason) evaluation {
	for _, c := range sdk.Colors {
		st := j.Status.Of(c)
		st.Color = c
		if wants.Of(c).Closed {
			st.State = max(st.State, r.State)
		}
		st.Reasons = append([]Reason{r}, st.Reasons...)
		j.Status = j.Status.With(c, st)
		j.Blockers = j.Blockers.With(c, append(j.Blockers.Of(c), r.Text))
	}
	return j
}

// publishStatus publishes an evaluation as the current one.
func (k *reconciler) publishStatus(wants sdk.PerColor[desiredState], j evaluation) {
	k.drainer.mu.Lock()
	defer k.drainer.mu.Unlock()
	changed := !k.hasChecked || k.desired != wants
	for _, c := range sdk.Colors {
		was, is := k.lastEvaluation.Status.Of(c), j.Status.Of(c)
		is.Job = k.name
		j.Status = j.Status.With(c, is)
		if !was.equal(is) || !slices.Equal(k.lastEvaluation.Blockers.Of(c), j.Blockers.Of(c)) {
			changed = true
		}
		if was.State != is.State {
			k.logStatus(is)
		}
	}
	k.hasChecked, k.desired, k.lastEvaluation = true, wants, j
	if changed {
		k.drainer.refreshReports()
	}
}

func (k *reconciler) logStatus(s JobStatus) {
	reported := k.drainer.log.Info
	if s.State >= Held {
		reported = k.drainer.log.Warn
	}
	reported("bluegreen: ElasticJob: " + s.String())
}
