// Package record is the stored release and all decisions that follow from it. It does no I/O and reads no clock.
//
//   - The state machine: state.go has the state and the inputs, and machine.go the legal inputs and the next state;
//     ../states.md shows them. route.go names the lists of steps. record.go applies a change, and events.go gives it its
//     kind and its cause.
//   - What the runner has observed: facts.go declares it all, by subject. observed_versions.go, services.go, config.go,
//     results.go, drains.go and dead_letters.go fill it.
//   - Versions: versions.go says from which version to which each service goes. replacement.go inherits them, and
//     drift.go compares them with what runs after the release.
//   - Deployments: code.go says whether a colour should run the old or the new versions. target.go derives the
//     deployments from it, and restarts.go the processes that they must restart. untouched.go says which processes may
//     have the new code.
//   - The way back: rollback.go chooses between an abort and the deployment of both colours. possible.go says which
//     commands are possible, and proves that the second colour is untouched. earlier_release.go takes a release from the archive.
//   - Without an operator: own_rollback.go follows an abort by a gate, and suspension.go the end of the last runner.
//   - Harm: watch.go connects the release with package response, and witness.go brings the old code back for a comparison.
//   - The document: the files stored*.go read and write it. earlier_*.go read the records of earlier versions,
//     later_versions.go those of later ones, and version0100.go has what the programs of 0.10.0 need.
package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Errors to test with [errors.Is].
var (
	ErrNoRelease = message.Declare("release.no-release", "no release").NewError()
	ErrRuns      = message.Declare("release.already-running", "a release is already running").NewError()
)

// ErrChanged is wrapped by the error for work on a record that is no longer the stored one.
var ErrChanged = message.Declare("release.changed-by-other", "the release was changed by another process").NewError()

// Record is the stored state of a release.
type Record struct {
	APIVersion string `yaml:"apiVersion" json:"apiVersion"`
	Channel    string `yaml:"channel" json:"channel"`
	// Revision grows with each change. It is the fence of everything that is published under it.
	Revision int64     `yaml:"revision" json:"revision"`
	State    State     `yaml:"state" json:"state"`
	Since    time.Time `yaml:"since" json:"since"` // when the state began
	// Base is the revision of the channel's document when the release entered its state. If an
	// operator changes the channel by hand after it, the step fails instead of undoing that change.
	Base int64 `yaml:"base" json:"base"`
	// Plan is the text of the plan file, as the user has written it. Changes to the file do not affect a
	// release that has begun.
	Plan string `yaml:"plan" json:"plan"`
	// Stage is the stage of the plan that this release executes; "" if the plan has no stages.
	Stage string   `yaml:"stage,omitempty" json:"stage,omitempty"`
	Log   []Change `yaml:"log,omitempty" json:"log,omitempty"`
	// Overrides lists the gates that operators have disabled for the present step.
	Overrides []Overridden `yaml:"overrides,omitempty" json:"overrides,omitempty"`
	// Began is the time at which the release began. It is zero in records of earlier versions.
	Began time.Time `yaml:"began,omitempty" json:"began,omitzero"`
	// Replaces is nil unless the release has replaced another one in an active channel.
	Replaces *Replaced `yaml:"replaces,omitempty" json:"replaces,omitempty"`
	Facts    Facts     `yaml:"facts,omitempty" json:"facts,omitzero"`
	// Code records which code each colour runs, and which it should run.
	Code sdk.PerColor[ColorCode] `yaml:"code,flow" json:"code"`
	// BeginsWith replaces the first colour of the plan if the other one was down; otherwise it is neutral.
	BeginsWith sdk.Color `yaml:"beginsWith,omitempty" json:"beginsWith,omitzero"`

	reason     message.Message // see [Record.Reason]
	watch      monitor.State
	storedText string
	later      laterVersion
	storedPlan storedPlan
	plan       *plan.Plan
	machine    *Machine

	rollbackWay        RollbackWay     // of the next [Rollback]
	whyNoAbort         message.Message // why that rollback must deploy first, if the state alone does not show it
	awaitedServices    []string        // whose old code that rollback expects to reconnect
	isDeployerUncalled bool            // see [Record.SetEndedDeployment]
	isConfigEdited     bool            // see [Record.SetConfigEdited]
	isReopened         bool            // see [Record.Reopened]
}

// Change is one input to a release and its result.
type Change struct {
	Revision int64           `yaml:"revision" json:"revision"`
	At       time.Time       `yaml:"at" json:"at"`
	By       string          `yaml:"by" json:"by"`
	Input    Input           `yaml:"input" json:"input"`
	Why      message.Message `yaml:"why,omitempty" json:"why,omitzero"`
	Step     string          `yaml:"step" json:"step"`     // before the change
	Status   Status          `yaml:"status" json:"status"` // after the change
	// Health is the verdict of the gate health at the time of the change; zero if it had none.
	Health message.Message `yaml:"health,omitempty" json:"health,omitzero"`
	// HealthState is the state of that verdict. It is "" in changes that earlier versions have written.
	HealthState verdict.State `yaml:"healthState,omitempty" json:"healthState,omitempty"`
	// Asked has one line with the name of each finding that an operator is asked to accept.
	Asked string `yaml:"asked,omitempty" json:"asked,omitempty"`
	// IsLastChanceToAbort is the result of [Record.IsLastChanceToAbort] after the change.
	IsLastChanceToAbort bool `yaml:"lastChanceToAbort,omitempty" json:"lastChanceToAbort,omitempty"`
	// IsRollback is the result of [State.IsRollback] after the change.
	IsRollback bool `yaml:"rollback,omitempty" json:"rollback,omitempty"`
	// HasNewCodeTraffic means that an abort has failed while the new code still has a share.
	HasNewCodeTraffic bool `yaml:"newCodeHasTraffic,omitempty" json:"newCodeHasTraffic,omitempty"`
	// Cause classifies a [Fail] for programs. It is the result of the error's method FailureCause() string,
	// or "step". It is "" in records of earlier versions.
	Cause string `yaml:"cause,omitempty" json:"cause,omitempty"`

	// Event has the kind, the cause, the colour and the share of the change. Programs read it in place of Why.
	Event response.Event `yaml:"event,flow,omitempty" json:"event,omitzero"`
	// Skipped names the safety steps that the release skips, with the reason. It is zero in most changes.
	Skipped message.Coded `yaml:"skipped,omitempty" json:"skipped,omitzero"`

	watch *monitor.State // replaces that of the record; nil in the log
}

var (
	textChange       = message.Declare("run.change", "%s %s: %s by %s")
	textChangeHealth = message.Declare("run.change-health", "%s; health: %s")
	textChangeReason = message.Declare("run.change-reason", "%s: %s")
)

// Message returns the change as one line of text.
func (c Change) Message() message.Message {
	text := textChange.New(c.Step, c.Input, c.Status.Message(), c.By)
	switch {
	case !c.Why.IsZero():
		return textChangeReason.New(text, c.Why)
	case !c.Health.IsZero():
		return textChangeHealth.New(text, c.Health)
	}
	return text
}

// String returns the English text of [Change.Message].
func (c Change) String() string { return c.Message().String() }

// Replaced describes the unfinished release that a release has replaced.
type Replaced struct {
	Release string `yaml:"release" json:"release"`
	// First is the colour that was drained, or was closest to it. It gets the new code first, whatever
	// the plan says.
	First sdk.Color `yaml:"first" json:"first"`
}

// Overridden is a gate that an operator has disabled for the present step.
type Overridden struct {
	Gate string    `yaml:"gate" json:"gate"`
	By   string    `yaml:"by" json:"by"`
	Why  string    `yaml:"why" json:"why"`
	At   time.Time `yaml:"at" json:"at"`
}

// String returns the override as one line of text.
func (o Overridden) String() string {
	return fmt.Sprintf("gate %s is overridden by %s: %s", o.Gate, o.By, o.Why)
}

// maxLogEntries is the number of changes that a record keeps.
const maxLogEntries = 200

// Begun returns the first record of a release, without its revision and its log.
func Begun(p *plan.Plan, text, stage string) *Record {
	r := &Record{Channel: p.Channel, Plan: text, Stage: stage, later: laterVersion{program: sdk.Version}}
	r.setPlan(p)
	r.State = r.machine.Begin()
	r.Code = r.machine.Code(r.State)
	r.watch = monitor.Begin(p)
	r.Facts.RollsBackByItself = p.RollsBackByItself()
	return r
}

// Machine returns the state machine of the release.
func (r *Record) Machine() *Machine { return r.machine }

// ParsedPlan returns the plan that the release executes. The caller must not change it.
func (r *Record) ParsedPlan() *plan.Plan { return r.plan }

// Release returns the name of the release.
func (r *Record) Release() string { return r.plan.Release }

// First returns the colour that gets the new code first.
func (r *Record) First() sdk.Color { return r.plan.First }

// Step returns the present step, or the last one if the release is over.
func (r *Record) Step() plan.Step {
	steps := r.Machine().Steps(r.State)
	return steps[min(r.State.At, len(steps)-1)]
}

// MayBegin reports whether the time windows of the plan allow a step to begin. A rollback and a witness
// may always begin.
func (r *Record) MayBegin(at time.Time) bool {
	return r.State.IsRollback() || r.State.route() == witnessing || r.ReplacesWitness() || r.plan.Caps.Open(at)
}

// Note returns the note of the plan, after the warning with which the release has begun.
func (r *Record) Note() string {
	if r.Facts.Warning == "" {
		return secret.Hide(r.plan.Note)
	}
	return strings.TrimSuffix("warning: "+r.Facts.Warning+"; "+secret.Hide(r.plan.Note), "; ")
}

// StartTime returns when the release began. Records of earlier versions have it only in their log.
func (r *Record) StartTime() time.Time {
	if r.Began.IsZero() && len(r.Log) > 0 {
		return r.Log[0].At
	}
	return r.Began
}

// After returns the record after a change, and completes the change in its log. ch has the present rules.
func (r *Record) After(c Change, ch *sdk.Channel, now time.Time) (*Record, error) {
	in := c.Input
	changed := *r
	if c.watch != nil {
		changed.watch = *c.watch
		c.watch = nil
	}
	next, code, err := changed.Next(in)
	if err != nil {
		return nil, message.AboutRelease.NewError(r.Channel, err)
	}
	if in == Witness {
		changed.MarkOriginalsWritten()
	}
	c = r.withEvent(c)
	c.Skipped = changed.skippedSafetySteps(in).Coded()
	c.Health = storableReason(c.Health)
	leavesStep := next.At != r.State.At || next.route() != r.State.route()
	if leavesStep || in == Rollback || next.Status == Aborting {
		changed.Overrides = nil
	}
	changed.State = next
	changed.keepOverridesForNextRamp(r, in)
	if slices.Contains([]Input{Fail, GateBad, Ask, AbortTooLate, Abort, Rollback, Witness, Dismiss}, in) {
		changed.setReason(c.Why)
	}
	changed.Code = code
	changed.rollbackWay = byState
	changed.dropOutdatedCause()
	changed.Revision = max(r.Revision, ch.Release.Fence) + 1
	if !slices.Contains([]Input{Elapsed, Fail, Override, Shift}, in) {
		changed.Base = ch.Revision
	}
	if in != Override && in != Shift && (in != Suspend || leavesStep) { // the hold time continues
		changed.Since = now
	}
	changed.updateWatch(r, in, now)
	if next.Over() {
		c.Health = changed.finalVerdict()
	}
	c.Revision = changed.Revision
	c.At = now
	c.Step = r.Step().String()
	c.Status = next.Status
	c.IsLastChanceToAbort = changed.IsLastChanceToAbort()
	changed.addToLog(c, ch)
	return &changed, nil
}

// IsBlockedAbort reports whether the change is a failed attempt of an abort.
func IsBlockedAbort(c Change) bool { return c.Input == Fail && c.Status == Aborting }

var textAbortBlocked = message.Declare("reason.abort-blocked", "the abort is blocked: %s")

// addToLog completes and appends a change that has led to the record's state. The failed attempts of an
// abort share one entry, so that they are announced once and do not push the abort out of the log.
func (r *Record) addToLog(c Change, ch *sdk.Channel) {
	c.IsRollback = r.State.IsRollback()
	if c.Input == Fail {
		c.Cause = cmp.Or(c.Cause, "step")
	}
	r.Log = slices.Clone(r.Log)
	last := len(r.Log) - 1
	wasBlocked := last >= 0 && IsBlockedAbort(r.Log[last])
	switch {
	case IsBlockedAbort(c):
		c.HasNewCodeTraffic = r.State.Deployed && ch.Share.Of(r.First()) > 0
		r.setReason(message.Join(ReasonToGoBack(r.Log).Whole(), textAbortBlocked.New(c.Why.Whole())))
		if wasBlocked && r.Log[last].HasNewCodeTraffic == c.HasNewCodeTraffic {
			r.Log[last].Why = c.Why
			return
		}
	case wasBlocked && c.Input == Done:
		r.setReason(ReasonToGoBack(r.Log))
	}
	r.Log = append(r.Log, c)
}

// ReasonToGoBack returns the reason for the last abort or rollback in a log. A rollback without a
// reason has that of the abort or rollback that it continues.
func ReasonToGoBack(log []Change) message.Message {
	for _, c := range slices.Backward(log) {
		isGoingBack := c.IsRollback || c.Status == Aborting || c.Status == Aborted
		switch {
		case !isGoingBack:
			return message.Message{}
		case !c.Why.IsZero() && slices.Contains([]Input{Abort, GateBad, Rollback}, c.Input):
			return c.Why
		}
	}
	return message.Message{}
}

// HasOnlyProgressedSince reports whether a failed gate of an earlier record still aborts this one.
func (r *Record) HasOnlyProgressedSince(earlier *Record) bool {
	next, _, err := r.Next(GateBad)
	return err == nil && next.Status == Aborting && !slices.ContainsFunc(r.Log, func(c Change) bool {
		return c.Revision > earlier.Revision && !slices.Contains([]Input{Done, Elapsed, Shift, Pause, Resume}, c.Input)
	})
}

// IsStillInSameStep reports whether the release has stayed in its step since the revision. The step
// may have been paused, or may have failed and been repeated.
func (r *Record) IsStillInSameStep(revision int64) bool {
	return !slices.ContainsFunc(r.Log, func(c Change) bool {
		return c.Revision > revision && !slices.Contains([]Input{Pause, Resume, Fail, Retry, Override, Shift}, c.Input)
	})
}
