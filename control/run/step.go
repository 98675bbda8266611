package run

import (
	"context"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fencedStore returns the store with the record's fence and the limits of its plan.
func (r *Runner) fencedStore(rec *Record) *store.Store {
	w := rec.plan.Waits
	opts := []store.Option{store.WithFence(rec.Revision), store.WithAuthor(r.author), store.WithNote(rec.plan.Release), store.WithChangingServices(rec.addedOrRemovedServices()...)}
	opts = append(opts, store.WithCourse(rec.course()))
	if rec.plan.Replicas != nil {
		opts = append(opts, store.WithReplicas(rec.plan.Replicas))
	}
	for _, o := range []struct {
		d      time.Duration
		option func(time.Duration) store.Option
	}{
		{w.Timeout, store.WithTimeout}, {w.ClientTimeout, store.WithClientTimeout}, {w.Quiet, store.WithQuiet},
		{w.Linger, store.WithLinger}, {w.AbortLimit, store.WithAbortLimit},
	} {
		if o.d > 0 {
			opts = append(opts, o.option(o.d))
		}
	}
	return r.store.With(opts...)
}

// executeStep executes the present step. It skips the parts of the step that are already done.
func (r *Runner) executeStep(ctx context.Context, rec *Record) error {
	if err := r.checkStep(ctx, rec); err != nil {
		return err
	}
	return r.operate(ctx, rec)
}

// loadUnchangedChannel returns the rules, or an error if an operator has changed them in the present state.
func (r *Runner) loadUnchangedChannel(ctx context.Context, rec *Record) (*sdk.Channel, error) {
	doc, err := r.fencedStore(rec).Document(ctx, rec.Channel)
	if err != nil {
		return nil, err
	}
	takesOver := rec.State.IsRollback() && !doc.Release.Back // an alert may act until the rules have the direction
	if doc.Revision != rec.Base && doc.Release.ByHand && !takesOver {
		return nil, fmt.Errorf("%s changed the channel manually, to revision %d (%s)", doc.Publish.By, doc.Revision, doc.Publish.Note)
	}
	return doc.Channel, nil
}

// closesRejectedCode reports whether the present step drains code on which no step may depend.
func (r *Record) closesRejectedCode() bool {
	return r.Step().Kind == plan.Close && r.Code.Of(r.Step().Color).IsRejected
}

// checkStep blocks until the present step may begin.
func (r *Runner) checkStep(ctx context.Context, rec *Record) error {
	ch, err := r.loadUnchangedChannel(ctx, rec)
	if err == nil {
		err = r.prepareStep(ctx, rec)
	}
	if err == nil && !rec.closesRejectedCode() {
		err = r.checkGatesBeforeStep(ctx, rec, ch)
	}
	if err != nil {
		return err
	}
	return r.recordStepBegun(ctx, rec)
}

// operate executes the present step after its checks.
func (r *Runner) operate(ctx context.Context, rec *Record) error {
	ch, err := r.loadUnchangedChannel(ctx, rec)
	if err != nil {
		return err
	}
	step := rec.Step()
	if rec.closesRejectedCode() {
		step.Kind = plan.Withdraw
	}
	if step.Phase == plan.Redeploying && rec.hasRejectedSecondColor() && ch.StageOf(step.Color) != sdk.Out { // its withdrawal has not ended
		if _, err := r.fencedStore(rec).Abort(ctx, rec.Channel, step.Color, false); err != nil {
			return err
		}
		return r.operate(ctx, rec)
	}
	return r.runOperation(ctx, rec, step, ch)
}

// setShare publishes a share unless the rules have it, and waits until all processes follow.
func setShare(ctx context.Context, s *store.Store, ch *sdk.Channel, share sdk.PerColor[int]) (err error) {
	if ch.Share == share {
		_, err = s.WaitConverged(ctx, ch.Name, 0)
	} else {
		_, err = s.Share(ctx, ch.Name, share)
	}
	return err
}

// runOperation calls the operation of the store for a step.
func (r *Runner) runOperation(ctx context.Context, rec *Record, step plan.Step, doc *sdk.Channel) (err error) {
	s, channel := r.fencedStore(rec), rec.Channel
	if rec.machine.Fences(rec.State) && step.Kind != plan.Activate {
		if _, err := s.Fence(ctx, channel); err != nil {
			return err
		}
	}
	switch step.Kind {
	case plan.Activate:
		if err = r.activate(ctx, s, rec); err == nil {
			err = r.awaitConfigMayBegin(ctx, rec)
		}
	case plan.Share:
		err = setShare(ctx, s, doc, step.Share)
	case plan.Promote:
		_, err = s.Promote(ctx, channel, step.Color)
	case plan.Close:
		_, err = s.Close(ctx, channel, step.Color)
	case plan.Open:
		want := rec.expectedCode(step.Color)
		want.IsUnchanged = !rec.State.Deployed
		_, err = s.OpenDeployed(ctx, channel, step.Color, want)
	case plan.Person:
		if err = s.WaitFaultless(ctx, channel); err == nil && step.Phase != plan.Verifying {
			err = r.deployConfig(ctx, rec, doc) // before the operator starts new processes
		}
	case plan.Withdraw:
		_, err = s.Abort(ctx, channel, step.Color, false)
	case plan.DeployTo:
		if err = s.WaitFaultless(ctx, channel); err == nil {
			err = r.deploy(ctx, s, rec, doc)
		}
	case plan.Finish:
		if needsShareBeforeFinish(rec.State, doc) {
			if _, err := s.Share(ctx, channel, sdk.Both(1)); err != nil {
				return err
			}
		}
		err = r.finish(ctx, s, rec, doc)
	}
	return err
}

// needsShareBeforeFinish reports whether a release ends before its first drain, and an emergency stop has
// taken the work from a colour in the meantime.
func needsShareBeforeFinish(s State, ch *sdk.Channel) bool {
	return s.Back && !s.Deployed && min(ch.StageOf(sdk.Blue), ch.StageOf(sdk.Green)) == sdk.Registered
}

// activate begins the release or its rollback. If it takes over an active channel, it fences off the
// previous runner and waits until the deployment of that runner has ended.
func (r *Runner) activate(ctx context.Context, s *store.Store, rec *Record) error {
	// Do not wait for requests from before the release here: they end while the first colour is
	// closed. Until then both colours run the same code, and none is out.
	s = s.With(store.WithSettle(0))
	release := sdk.Release{ID: rec.plan.Release, Stable: rec.plan.First.Other(), Jitter: sdk.Duration(rec.plan.Jitter)}
	if !rec.machine.Fences(rec.State) {
		r.migrateSubscriptions(ctx, rec)
		_, err := s.Activate(ctx, rec.Channel, release)
		return err
	}
	if rec.State.Rollback {
		release.ID += "-rollback"
	}
	if err := r.prepareConfigActivation(ctx, rec, release.ID); err != nil {
		return err
	}
	if _, err := s.Reactivate(ctx, rec.Channel, release); err != nil {
		return err
	}
	return r.awaitDeploymentEnded(ctx, rec.Channel)
}

// abort moves all traffic to the colour with the old code. If that colour is out, abort opens it
// first.
func (r *Runner) abort(ctx context.Context, rec *Record) error {
	s, first := r.fencedStore(rec), rec.plan.First
	doc, err := s.Document(ctx, rec.Channel)
	if err != nil {
		return err
	}
	if doc.Stage.Of(first.Other()) == sdk.Out {
		if err := r.stopRedeployment(ctx, rec); err != nil {
			return err
		}
		if _, err := s.Fence(ctx, rec.Channel); err != nil { // from now on, no process waits for the new code
			return err
		}
		if _, err := s.OpenDeployed(ctx, rec.Channel, first.Other(), store.Deployment{IsUnchanged: true}); err != nil {
			return err
		}
	}
	if doc.IsActive() {
		if err := r.withdrawFirstColor(ctx, rec, doc.Channel); err != nil {
			return err
		}
	}
	if doc, err = s.Fence(ctx, rec.Channel); err != nil {
		return err
	}
	if doc.IsActive() && doc.Stage.Of(first) != sdk.Out { // the abort had nothing to publish, and the last step went on until the fence
		return r.abort(ctx, rec)
	}
	return r.awaitDeploymentEnded(ctx, rec.Channel)
}

// deploy installs code on the colour of the step and blocks until the new processes are there and
// warm.
func (r *Runner) deploy(ctx context.Context, s *store.Store, rec *Record, doc *sdk.Channel) error {
	step := rec.Step()
	if doc.Stage.Of(step.Color) != sdk.Out {
		return fmt.Errorf("%s is %s: %w", step.Color, doc.Stage.Of(step.Color), store.ErrNotDrained)
	}
	if err := r.deployConfig(ctx, rec, doc); err != nil {
		return err
	}
	calls, startedAfter := rec.deployments(doc, step.Color), time.Now()
	if rec.Since.Before(startedAfter) { // another machine's clock may be ahead
		startedAfter = rec.Since
	}
	deployer := r.deployer
	if deployer == nil {
		deployer = planDeployer(rec.plan.Deploy)
	}
	deployer = &fencedDeployer{r, rec, deployer}
	limit := rec.plan.Deploy.Timeout
	s = s.With(store.WithTimeout(limit))
	began, oldBootIDs := time.Time{}, map[string]bool{}
	err := r.deployOnce(ctx, rec, func(ctx context.Context) error {
		began = time.Now()
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		reports, _ := s.ChannelReports(ctx, doc) // without them, the uptimes decide
		for _, m := range fleet.ListProcesses(reports) {
			oldBootIDs[m.Report.Identity.Boot] = true
		}
		return rec.callDeployer(ctx, s, deployer, step.Color, calls)
	})
	if err != nil {
		return fmt.Errorf("deploy to %s: %w", step.Color, err)
	}
	if !began.IsZero() {
		s = s.With(store.WithTimeout(max(0, limit-time.Since(began))))
	}
	for _, d := range calls {
		want := rec.deploymentTarget(d)
		if d.Restore && !rec.plan.Deploy.Manual && rec.plan.Deploy.Batches == nil {
			want.StartedAfter = startedAfter // aborted code may have restarted since its certificate
		}
		want.Queued = rec.queuedRestarts(d, startedAfter, oldBootIDs)
		if _, err := s.WaitDeployed(ctx, rec.Channel, step.Color, want); err != nil {
			return err
		}
	}
	return rec.awaitConfigDeployed(ctx, s)
}
