package steps

import (
	"context"
	"errors"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// AskHost returns what this host lacks to run a plan. deployer is nil if the plan's own method deploys.
func AskHost(ctx context.Context, p *plan.Plan, deployer Deployer) preflight.Host {
	host := preflight.Host{Variables: errors.Join(notify.Check(p.Notify, value.LookupEnv), verdict.CheckVariables(p.Gates))}
	if deployer == nil {
		host.Deployment = CheckDeployment(ctx, p.Deploy)
	}
	return host
}

// refuseUnfitHost returns an error if this host could not deploy the release, which another host may have begun. It
// first waits for a deployment that the host was not given, so that no colour is drained in vain.
func (e *Executor) refuseUnfitHost(ctx context.Context, rec *record.Record) error {
	if err := e.awaitDeployCommand(ctx, rec, func() bool { return false }); err != nil {
		return err
	}
	s := &preflight.Snapshot{Host: preflight.Host{Deployment: AskHost(ctx, rec.ParsedPlan(), e.Deployer).Deployment}}
	if e.Store.IsForced() {
		s.Waivers = preflight.Forced
	}
	if refusals := preflight.Run(s, preflight.Begin).With(preflight.Refuse); len(refusals) > 0 {
		return deploymentError{message.Error(refusals.Message(), nil)}
	}
	return nil
}

// deploymentError is an error of deploy.command or deploy.url.
type deploymentError struct{ error }

func (e deploymentError) Unwrap() error { return e.error }

// FailureCause returns the value for [record.Change.Cause].
func (deploymentError) FailureCause() string { return record.CauseDeployment }

// asDeploymentError marks the error of a call that has ended by itself. After its time limit, it may still have effects.
func asDeploymentError(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	return deploymentError{err}
}

// awaitUntouchedColor ends a way back whose deployment has failed, if the colour needs none. It returns the failure
// otherwise. A failed call may have queued restarts too, so the processes must first stay the same for a while.
func (e *Executor) awaitUntouchedColor(ctx context.Context, s *store.Store, rec *record.Record, failure error) error {
	if ctx.Err() != nil || errors.Is(failure, record.ErrChanged) || rec.Step().Phase != plan.Restoring || !hasDeployedNothing(ctx, s, rec) {
		return failure
	}
	color := rec.Step().Color
	e.Log.Warn("release: the deployment has failed again, but the colour still runs the old code, and returns without it; check the files that the deployment may have changed",
		"channel", rec.Channel, "color", color, "error", failure)
	want := rec.ExpectedCode(color)
	want.Absent, want.Queued = rec.AbsentServices(color), store.QueuedRestarts{Limit: rec.QueueTime()}
	if _, err := s.WaitDeployed(ctx, rec.Channel, color, want); err != nil || !hasDeployedNothing(ctx, s, rec) {
		return errors.Join(failure, err)
	}
	return awaitConfigDeployed(ctx, rec, s)
}

func hasDeployedNothing(ctx context.Context, s *store.Store, rec *record.Record) bool {
	st, err := s.Status(ctx, rec.Channel)
	return err == nil && rec.HasDeployedNothing(st)
}
