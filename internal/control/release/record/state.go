package record

// Status is the condition of a release between two inputs.
type Status string

// The statuses of a release.
const (
	Running   Status = "running"   // the step is in progress
	Holding   Status = "holding"   // the step is done; its hold time or its gates are pending
	Waiting   Status = "waiting"   // the step is done; an operator must start the next one
	Paused    Status = "paused"    // by an operator
	Failed    Status = "failed"    // the step could not be done; an operator must decide
	Aborting  Status = "aborting"  // all traffic is moving to the colour with the old code
	Aborted   Status = "aborted"   // all traffic is on the old code, until an operator decides
	Completed Status = "completed" // the release is over: both colours have the new code
	GivenUp   Status = "given-up"  // the release is over: both colours have the old code
)

// State is the progress of a release. It is a value: [Machine.Next] returns the next one.
type State struct {
	Status Status `json:"status" yaml:"status"`
	// At is the index of the step in the plan's steps, or in the steps of the way back.
	At int `json:"at" yaml:"at"`
	// Back means that the release is on the way back: At counts the steps that restore the old
	// code.
	Back bool `json:"back,omitempty" yaml:"back,omitempty"`
	// Deployed means that a deployment to the first colour has begun.
	Deployed bool `json:"deployed,omitempty" yaml:"deployed,omitempty"`
	// Rollback means that At counts the steps of [plan.Plan.Rollback]. They end with [GivenUp], unless Witness is set.
	Rollback bool `json:"rollback,omitempty" yaml:"rollback,omitempty"`
	// Witness means that only the second colour gets the old code, to show whether the new code causes harm.
	// The release then continues with the last step of its verification.
	Witness bool `json:"witness,omitempty" yaml:"witness,omitempty"`
	// Reversed means that the rollback restores the first colour before the second one.
	Reversed bool `json:"reversed,omitempty" yaml:"reversed,omitempty"`
	// ByRollback means that a rollback has begun the abort or the way back. The abort then continues
	// with the way back, which has no gates and no holds.
	ByRollback bool `json:"byRollback,omitempty" yaml:"byRollback,omitempty"`
	// Was is the status before a pause.
	Was Status `json:"was,omitempty" yaml:"was,omitempty"`
	// IsAsking means that the gate health has interrupted the step for an operator's decision.
	// [Continue] accepts its findings and repeats the step.
	IsAsking bool `json:"asking,omitempty" yaml:"asking,omitempty"`
	// IsAbandoned means that a controller has ended the release. The status is [GivenUp], but the
	// code of the colours is unknown.
	IsAbandoned bool `json:"abandoned,omitempty" yaml:"abandoned,omitempty"`
	// Why is the reason for a failure, an abort or a question.
	Why string `json:"why,omitempty" yaml:"why,omitempty"`
}

// Over reports whether the release has ended.
func (s State) Over() bool { return s.Status == Completed || s.Status == GivenUp }

// IsRollback reports whether a rollback is in progress, or has ended the release.
func (s State) IsRollback() bool { return s.route().restoresBoth() || s.SkipsDelays() }

// isGoingBack reports whether the release leaves the new code, or has left it.
func (s State) isGoingBack() bool {
	return s.ReturnsFirstColor() || s.IsRollback() || s.isInAbort()
}

func (s State) isInAbort() bool { return s.Status == Aborting || s.Status == Aborted }

// Input is an event that can change the state of a release.
type Input string

// Inputs from the runner.
const (
	Done         Input = "done"     // the step or the abort is complete
	Fail         Input = "fail"     // the step or the abort could not be done
	Elapsed      Input = "elapsed"  // the step's hold time is over and its gates have passed
	GateBad      Input = "gate-bad" // a gate has failed
	Shift        Input = "shift"    // the runner begins or ends a share that is no step of the plan
	Ask          Input = "ask"      // the gate health needs the decision of an operator
	AbortTooLate Input = "too-late" // the deployment has replaced the old code before the abort could end it
	Witness      Input = "witness"  // harm lasts while no old code runs, so the second colour gets it again
	Dismiss      Input = "dismiss"  // the witness has done worse, so the second colour gets the new code again
	Suspend      Input = "suspend"  // nothing watches the new code, so it loses its share, and must ramp again
	Abandon      Input = "abandon"  // a controller has replaced the code of both colours without the release
)

// Inputs that the machine does not take.
const (
	Begin   Input = "begin"   // the first change in a log
	Replace Input = "replace" // the last change of a release that another one has replaced
	Reload  Input = "reload"  // the runner reads the release again, and stores nothing
)

// Inputs from operators.
const (
	Continue Input = "promote" // start the next step
	Pause    Input = "pause"
	Resume   Input = "resume"
	Retry    Input = "retry" // repeat the failed step; after an abort: start again from the deployment
	Abort    Input = "abort"
	GiveUp   Input = "give-up"  // after an abort, or after a failed step of draining: return to the old code
	Rollback Input = "rollback" // in any state: return to the old code by the quickest way
	Override Input = "override" // continue without a gate
)

// OperatorInputs lists the inputs that operators give, apart from [Override].
var OperatorInputs = []Input{Continue, Pause, Resume, Retry, Abort, GiveUp, Rollback}
