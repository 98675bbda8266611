// Package run is for tools: it begins, executes, aborts and rolls back a release.
// [github.com/bluegreen-go/bluegreen/control] shows how.
package run

import (
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/steps"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// Runner executes releases. Nacos has all their state, so any runner can continue one.
//
//   - Begin(ctx, planText) stores a new release.
//   - Run(ctx, channel) executes the stored release until it is over.
//   - Submit(ctx, channel, input, reason) stores the decision of an operator.
//
// Each returns the [Record] of the release, and an error.
type Runner = release.Runner

// NewRunner returns a runner over a store.
func NewRunner(s *store.Store, opts ...Option) *Runner { return release.NewRunner(s, opts...) }

// Option configures a [Runner].
type Option = release.Option

// WithDeployer replaces the deployment that the plan configures. The plan still needs deploy.command or deploy.url,
// which runners without this option use.
func WithDeployer(d Deployer) Option { return release.WithDeployer(d) }

// WithCommandsOf lets the runner execute the commands of these plans. Without it, a runner executes only those of the
// plans that it has begun itself, because others can edit a stored plan.
func WithCommandsOf(plans ...string) Option { return release.WithCommandsOf(plans...) }

// WithFailFast makes Run return when the release is aborted or has failed, instead of waiting for an operator.
// Its error is then nil, and the [State] has the status and the reason.
func WithFailFast(on bool) Option { return release.WithFailFast(on) }

// WithObserver sets a function that is called with each change that this runner makes or reads.
func WithObserver(f func(Change)) Option { return release.WithObserver(f) }

// WithEventObserver sets a function that is called with each event of the timeline, also with those that no record
// stores, such as harm and its end.
func WithEventObserver(f func(timeline.Event)) Option { return release.WithEventObserver(f) }

// Deployer deploys a drained colour. Its one method is
//
//	Deploy(ctx context.Context, d Deployment) error
type Deployer = steps.Deployer

// Deployment is the task of a [Deployer]: restart the Services of one Color with their Versions, and stop the services
// in Remove.
type Deployment = record.Deployment

// Record is a stored release. Its method Release returns the name, and its field State says where it is.
type Record = record.Record

// Change is one entry in the log of a release.
type Change = record.Change

// State says where a release is. Its field Status has the [Status], and Why the reason for an abort or a failure.
// Its method StatusText returns the status in words.
type State = record.State

// Status says what a release does now.
type Status = record.Status

// The statuses of a release.
const (
	Running   = record.Running   // the step is in progress
	Holding   = record.Holding   // the step is done; its hold time or its gates are pending
	Waiting   = record.Waiting   // the step is done; an operator must start the next one
	Paused    = record.Paused    // by an operator
	Failed    = record.Failed    // the step could not be done; an operator must decide
	Aborting  = record.Aborting  // all traffic is moving to the colour with the old code
	Aborted   = record.Aborted   // all traffic is on the old code, until an operator decides
	Completed = record.Completed // the release is over: both colours have the new code
	GivenUp   = record.GivenUp   // the release is over: both colours have the old code
)

// Input is a decision that moves a release to its next state.
type Input = record.Input

// The inputs that an operator can submit.
const (
	Continue = record.Continue // start the next step
	Pause    = record.Pause    // begin no further step
	Resume   = record.Resume   // end a pause
	Retry    = record.Retry    // repeat the failed step; after an abort: start again from the deployment
	Abort    = record.Abort    // move all traffic to the old code
	GiveUp   = record.GiveUp   // after an abort, or after a failed step of draining: return to the old code
	Rollback = record.Rollback // in any state: return to the old code by the quickest way
)

// Inputs that only the runner gives. A [Change] shows them.
const (
	Done     = record.Done     // the step or the abort is complete
	Fail     = record.Fail     // the step or the abort could not be done
	Elapsed  = record.Elapsed  // the step's hold time is over and its gates have passed
	GateBad  = record.GateBad  // a gate has failed
	Shift    = record.Shift    // the runner begins or ends a share that is no step of the plan
	Witness  = record.Witness  // harm lasts while no old code runs, so the second colour gets it again
	Override = record.Override // an operator has overridden a gate with the command bluegreen
)
