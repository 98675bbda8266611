package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/baseline"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Observation is all that a runner knows at one time, apart from the [State].
type Observation struct {
	Plan   *plan.Plan
	Step   plan.Step
	Phase  Phase
	Moment Moment
	// IsOverridden means that an operator has disabled the gate for this step.
	IsOverridden bool
	// Since is the time at which the present status of the release began.
	Since time.Time
	// Patience is how long something may look worse without proof; 0: five minutes.
	Patience time.Duration

	Share       Share
	PublishedAt time.Time
	// IsByHand means that an operator has published the present rules.
	IsByHand bool
	// HasHoldFailed means that the runner could not bring the share of [State.Hold] into force.
	HasHoldFailed bool
	// CanRestore means that the runner can deploy the old code, and would notice if other code started.
	CanRestore bool
	// HasOldCodeFailed means that the old code has returned, and has not started or has done worse.
	HasOldCodeFailed bool
	// IsDeploying means that a deployment is in progress, and is not overdue.
	IsDeploying bool

	// IsUnreadable means that reports are missing in Counts and Verdict.
	IsUnreadable bool
	// AwaitsReports means that processes are missing and may only be reconnecting. The others can show harm, but
	// not its absence.
	AwaitsReports bool
	Counts        baseline.Counts
	Reports       []sdk.Report // only for the identities of processes
	// Verdict is nil while the colours are not compared.
	Verdict *Verdict
}

// Moment says what the runner is doing.
type Moment int

// The moments.
const (
	Before  Moment = iota // it waits to begin the operation of the step
	Working               // it checks gates, waits for a time window or executes the operation
	After                 // it waits to end the step
	Holding               // it holds the step, as the plan says
	Waiting               // an operator must start the next step
	Asking                // an operator must decide on findings
	Halted                // the release is paused or has failed
)

// AwaitsResponse reports whether the runner waits for [Proceed].
func (m Moment) AwaitsResponse() bool { return m == Before || m == After }

// Verdict is the comparison of the colours. Most fields are those of gate.Health.
type Verdict struct {
	// Failure is the reason if the gate has failed, and Service the one that it blames.
	Failure, Service string
	// IsPending means that the gate has not passed, although it may have no finding.
	IsPending     bool
	IsDifferent   bool
	FailsPlainly  bool
	IsStepCleared bool
	RetestPercent int
	ReportedUntil time.Time
	// Names has the name of each finding, and Cause the figures of the first one.
	Names []string
	Cause string
}

// Action is what the runner does next.
type Action struct {
	Kind  ActionKind
	Event Event
}

// ActionKind is the kind of an [Action].
type ActionKind int

// The kinds of actions. Those from Store on interrupt the work of the runner.
const (
	Stay           ActionKind = iota // observe again
	Proceed                          // the wait before or after the step is over
	Tell                             // tell people the reason, and observe again
	Store                            // store the state with the event, and continue from there
	Question                         // store the state, and wait for an operator
	FailGate                         // store the state; the release aborts if the old code can serve, and stops otherwise
	DeployWitness                    // store the state; the second colour gets the old code again
	DismissWitness                   // store the state; the second colour gets the new code again
)
