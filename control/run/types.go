package run

import (
	"errors"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run/internal/lease"
	"github.com/bluegreen-go/bluegreen/control/run/internal/record"
	"github.com/bluegreen-go/bluegreen/control/run/internal/recordstore"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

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

// The inputs of a release. Operators submit [Continue] and those below it; the runner makes the others.
const (
	Done     = record.Done     // the step or the abort is complete
	Fail     = record.Fail     // the step or the abort could not be done
	Elapsed  = record.Elapsed  // the step's hold time is over and its gates have passed
	GateBad  = record.GateBad  // a gate has failed
	Shift    = record.Shift    // the runner begins or ends a share that is no step of the plan
	Witness  = record.Witness  // harm lasts while no old code runs, so the second colour gets it again
	Continue = record.Continue // start the next step
	Pause    = record.Pause
	Resume   = record.Resume
	Retry    = record.Retry // repeat the failed step; after an abort: start again from the deployment
	Abort    = record.Abort
	GiveUp   = record.GiveUp   // after an abort, or after a failed step of draining: return to the old code
	Rollback = record.Rollback // in any state: return to the old code by the quickest way
	Override = record.Override // continue without a gate, see [Runner.Override]
)

// The kinds of code.
const (
	OldCode     = record.OldCode     // from before the release
	NewCode     = record.NewCode     // from the deployment of the release
	UnknownCode = record.UnknownCode // a deployment has not ended, or its code was aborted
)

const (
	// Prefix + channel is the ID of the document that stores a channel's release.
	Prefix = recordstore.Prefix
	// RunnersPrefix + channel is the ID of the document with the heartbeats of the processes that run it.
	RunnersPrefix = lease.RunnersPrefix
	// LastChance is the warning for [Record.IsLastChanceToAbort] after the last manual step. The field LastChance of
	// [Record.Timeline] has a warning that also fits before it.
	LastChance = "last chance to abort: the old code will be replaced without another confirmation"
)

// OperatorInputs lists the inputs that [Runner.Submit] accepts from operators.
var OperatorInputs = record.OperatorInputs

// Errors to test with [errors.Is].
var (
	ErrIllegal   = record.ErrIllegal   // the present state does not accept an input
	ErrNoRelease = record.ErrNoRelease // the channel has no such release
	ErrRuns      = record.ErrRuns      // the last release of the channel is not over
	ErrNotPassed = errors.New("the release has not passed this stage")
)

// New returns the machine of a plan.
func New(p *plan.Plan) *Machine { return record.New(p) }

// Possible returns the inputs that an operator can give now, and that take effect. All displays and
// messages use it. rec is the last release of the channel, or nil. Without st, the result does not
// consider the rules and the processes. Possible is pure.
func Possible(rec *Record, st *store.Status) []Input { return record.Possible(rec.internal(), st) }

// IsByHand reports whether a release without a plan runs in the channel. rec is the last release with a plan, or nil.
func IsByHand(rec *Record, ch *sdk.Channel) bool { return record.IsByHand(rec.internal(), ch) }

// ColorToAbort returns the colour that has the new code in a release by hand. The error wraps
// [ErrIllegal] if that is not clear, or if the other colour cannot serve with the old code.
func ColorToAbort(st *store.Status) (sdk.Color, error) { return record.ColorToAbort(st) }
