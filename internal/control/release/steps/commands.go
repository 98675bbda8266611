package steps

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrNotGiven means that a runner must not execute the deployment of the stored plan.
var ErrNotGiven = message.Declare("step.not-given", "this host was not given the deployment of the stored plan").NewError()

const (
	// answerTime lets the operator at the runner's terminal accept a command before other people are told.
	answerTime = 15 * time.Second
	// commandPollInterval is the time between two checks of a missing deployment. Each reads the processes.
	commandPollInterval = 3 * time.Second
)

// missingDeployment returns the command of the plan's deployment, if this runner would execute it and was not given it.
func (e *Executor) missingDeployment(rec *record.Record) []given.Command {
	if e.Deployer != nil {
		return nil
	}
	return e.Commands.Missing(given.OfDeployment(rec.ParsedPlan()))
}

// CheckMayDeploy returns [ErrNotGiven] if the runner was not given the deployment of the plan.
func (e *Executor) CheckMayDeploy(rec *record.Record) error {
	if len(e.missingDeployment(rec)) > 0 {
		return ErrNotGiven
	}
	return nil
}

// MissingGateCommand describes a command of a gate that this runner was not given, and announces it. It returns "" if
// there is none. waited is the time since the step has begun to wait for its gates.
func (e *Executor) MissingGateCommand(ctx context.Context, rec *record.Record, g *plan.Gate, waited time.Duration) string {
	if missing := e.Commands.Missing(given.OfGate(rec.Channel, g)); len(missing) > 0 {
		return e.announceMissing(ctx, rec, missing[0], waited)
	}
	return ""
}

// announceMissing leaves people alone while another runner may have the command. They still learn of a long wait.
func (e *Executor) announceMissing(ctx context.Context, rec *record.Record, c given.Command, waited time.Duration) string {
	return e.Notifier.MissingCommand(rec, c, waited >= answerTime && e.Lease.IsOnlyRunner(ctx))
}

// awaitDeployCommand blocks until the runner is given the deployment, or until isNeedless returns true. It holds no
// claim meanwhile, so another runner can do the step.
func (e *Executor) awaitDeployCommand(ctx context.Context, rec *record.Record, isNeedless func() bool) error {
	for began := time.Now(); ; {
		missing := e.missingDeployment(rec)
		if len(missing) == 0 || isNeedless() {
			e.Lease.RecordMissingCommand(message.Message{})
			return nil
		}
		e.Lease.RecordMissingCommand(message.Text(e.announceMissing(ctx, rec, missing[0], time.Since(began))))
		if err := clock.Sleep(ctx, commandPollInterval); err != nil {
			return err
		}
	}
}

// needsNoCommand reports whether the present deployment can end without its command: it has no call to make, or it
// restores a colour to which the release has deployed nothing.
func (e *Executor) needsNoCommand(ctx context.Context, s *store.Store, rec *record.Record, ch *sdk.Channel) bool {
	calls, err := findNeededCalls(ctx, rec, s, ch)
	if err == nil && !slices.ContainsFunc(calls, func(d record.Deployment) bool { return !record.IsEmptyDeployment(d) }) {
		return true
	}
	return rec.Step().Phase == plan.Restoring && e.Lease.IsOnlyRunner(ctx) && hasDeployedNothing(ctx, s, rec)
}

// refusingDeployer stands in for a deployment that the runner was not given.
type refusingDeployer struct{}

// Deploy implements [Deployer].
func (refusingDeployer) Deploy(context.Context, record.Deployment) error {
	return deploymentError{ErrNotGiven}
}
