package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/response"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/catalog"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Prefix + channel is the ID of the document that stores a channel's release.
const Prefix = catalog.Release

// Errors to test with [errors.Is].
var (
	ErrNoRelease = errors.New("no release")
	ErrRuns      = errors.New("a release is already running")
	ErrNotPassed = errors.New("the release has not passed this stage")
)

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
	// Plan is the text of the plan file. Changes to the file do not affect a release that has
	// begun.
	Plan string `yaml:"plan" json:"plan"`
	// Stage is the stage of the plan that this release executes; "" if the plan has no stages.
	Stage string   `yaml:"stage,omitempty" json:"stage,omitempty"`
	Log   []Change `yaml:"log,omitempty" json:"log,omitempty"`
	// Overrides lists the gates that operators have disabled for the present step.
	Overrides []Overridden `yaml:"overrides,omitempty" json:"overrides,omitempty"`
	// Began is the time at which the release began. It is zero in records of earlier versions.
	Began time.Time `yaml:"began,omitempty" json:"began,omitzero"`
	// Replaces is nil unless the release has begun with [Runner.Replace] in an active channel.
	Replaces *Replaced `yaml:"replaces,omitempty" json:"replaces,omitempty"`
	Facts    Facts     `yaml:"facts,omitempty" json:"facts,omitzero"`
	// Code records which code each colour runs, and which it should run.
	Code sdk.PerColor[ColorCode] `yaml:"code,flow" json:"code"`
	// BeginsWith replaces the first colour of the plan if the other one was down; otherwise it is neutral.
	BeginsWith sdk.Color `yaml:"beginsWith,omitempty" json:"beginsWith,omitzero"`

	watch      response.State
	failure    error // of the last work on the state, until the next change
	storedText string
	plan       *plan.Plan
	machine    *Machine

	rollbackState      *State   // the result of the next [Rollback]; nil: as the machine says
	whyNoAbort         string   // why that rollback must deploy first, if the state alone does not show it
	awaitedServices    []string // whose old code that rollback expects to reconnect
	isDeployerUncalled bool     // see [Record.readDeploymentStart]
}

// Change is one input to a release and its result.
type Change struct {
	Revision int64     `yaml:"revision" json:"revision"`
	At       time.Time `yaml:"at" json:"at"`
	By       string    `yaml:"by" json:"by"`
	Input    Input     `yaml:"input" json:"input"`
	Why      string    `yaml:"why,omitempty" json:"why,omitempty"`
	Step     string    `yaml:"step" json:"step"`     // before the change
	Status   Status    `yaml:"status" json:"status"` // after the change
	// Health is the verdict of the gate health at the time of the change; "" if it had none.
	Health string `yaml:"health,omitempty" json:"health,omitempty"`
	// HealthState is the state of that verdict. It is "" in changes that earlier versions have written.
	HealthState gate.State `yaml:"healthState,omitempty" json:"healthState,omitempty"`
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

	watch *response.State // replaces that of the record; nil in the log
}

// String returns the change as one line of text.
func (c Change) String() string {
	text := fmt.Sprintf("%s %s: %s by %s", c.Step, c.Input, c.Status, c.By)
	if c.Why != "" {
		text += ": " + c.Why
	} else if c.Health != "" {
		text += "; health: " + c.Health
	}
	return text
}

// maxLogEntries is the number of changes that a record keeps, and maxReasonSize the length of a reason in bytes.
const (
	maxLogEntries = 200
	maxReasonSize = 500
)

// maxInitialRecordSize is the largest record with which a release begins, in bytes. The rest of
// [sdk.MaxDocument] is for later changes: a release whose record is full could not even be aborted.
const maxInitialRecordSize = 248 << 10

// checkSize returns an error if the record of a new release is too large.
func (r *Record) checkSize() error {
	r.APIVersion = r.apiVersion()
	text, err := sdk.Render(r.toStored())
	if errors.Is(err, sdk.ErrTooLarge) || len(text) > maxInitialRecordSize {
		return fmt.Errorf("plan: %w: the plan and the release state together exceed the limit of %s; shorten the plan", sdk.ErrTooLarge, value.Size(maxInitialRecordSize))
	}
	return err
}

// Machine returns the state machine of the release.
func (r *Record) Machine() *Machine { return r.machine }

// ParsedPlan returns the plan that the release executes. The caller must not change it.
func (r *Record) ParsedPlan() *plan.Plan { return r.plan }

// Release returns the name of the release.
func (r *Record) Release() string { return r.plan.Release }

// First returns the colour that gets the new code first.
func (r *Record) First() sdk.Color { return r.plan.First }

// Passed returns nil if this release has completed the given stage of the plan in text, so that the
// next stage may begin. Otherwise the error wraps [ErrNotPassed] and gives the reason.
func (r *Record) Passed(text, stage string) error {
	why := ""
	switch {
	case r.Plan != text && r.Stage == stage:
		why = "the stage ran with a different plan; run it again with this plan"
	case r.Plan != text || r.Stage != stage:
		why = fmt.Sprintf("the last release in that stage is %s", r.plan.Release)
	case r.State.Status != Completed:
		why = fmt.Sprintf("release %s is %s in that stage", r.plan.Release, r.State.Status)
	default:
		return nil
	}
	return fmt.Errorf("stage %s: %w: %s", stage, ErrNotPassed, why)
}

// Legal returns the result of [Possible] without regard to the rules and the processes.
func (r *Record) Legal() []Input { return Possible(r, nil) }

// Step returns the present step, or the last one if the release is over.
func (r *Record) Step() plan.Step {
	steps := r.Machine().Steps(r.State)
	return steps[min(r.State.At, len(steps)-1)]
}

// MayBegin reports whether the time windows of the plan allow a step to begin. A rollback may always
// begin.
func (r *Record) MayBegin(at time.Time) bool { return r.State.IsRollback() || r.plan.Caps.Open(at) }

// loadRecord reads a channel's release. It returns known if the document has not changed.
func loadRecord(ctx context.Context, s *store.Store, channel string, known *Record) (*Record, error) {
	text, err := s.Load(ctx, Prefix+channel)
	if err != nil {
		return nil, fmt.Errorf("release of %s: %w", channel, err)
	}
	if text == "" {
		return nil, fmt.Errorf("channel %s: %w", channel, ErrNoRelease)
	}
	if known != nil && known.storedText == text {
		return known, nil
	}
	rec, err := parseRecord(channel, text)
	if err == nil {
		err = rec.readDeploymentStart(ctx, s)
	}
	if err != nil {
		return nil, err
	}
	return rec, nil
}

func parseRecord(channel, text string) (*Record, error) {
	stored := &storedRecord{}
	if err := yaml.Unmarshal([]byte(text), stored); err != nil {
		return nil, fmt.Errorf("release of %s: %w", channel, err)
	}
	r := &stored.Record
	r.Plan, r.storedText = cmp.Or(stored.CompletePlan, stored.WrittenPlan, r.Plan), text
	r.watch = *cmp.Or(stored.Watch, new(r.questionsInLog()))
	p, err := plan.ParseStage(r.Plan, r.Stage)
	if err != nil {
		return nil, fmt.Errorf("release of %s: its plan: %w", channel, err)
	}
	r.setPlan(p)
	if n := len(r.Machine().Steps(r.State)); r.APIVersion != r.apiVersion() || r.State.At < 0 || r.State.At > n || (r.State.At == n && !r.State.Over()) {
		return nil, fmt.Errorf("release of %s: %w: step %d of %d, apiVersion %q", channel, sdk.ErrInvalidDocument, r.State.At, n, r.APIVersion)
	}
	if r.Code.Blue.Runs == "" || r.Code.Green.Runs == "" {
		r.Code = r.machine.Code(r.State)
	}
	return r, nil
}

// setPlan sets the plan that the release executes. A release that replaces another one begins with
// the colour that is drained, and does not give it a share before its deployment.
func (r *Record) setPlan(p *plan.Plan) {
	if r.Replaces != nil {
		p.First, p.Drain = r.Replaces.First, plan.Ramp{}
	}
	p.First = cmp.Or(r.BeginsWith, p.First)
	r.plan, r.machine = p, New(p)
}

// apiVersion returns the apiVersion of the record. While the steps are not those of the plan's text, it
// is one that earlier runners refuse: they would execute the wrong steps.
func (r *Record) apiVersion() string {
	if r.needsConfigSupport() && !r.State.Over() {
		return sdk.APIVersion + ".3"
	}
	if (r.State.Reversed || r.BeginsWith != sdk.Neutral) && !r.State.Over() {
		return sdk.APIVersion + ".2"
	}
	if (r.State.Rollback || r.Replaces != nil) && !r.State.Over() {
		return sdk.APIVersion + ".1"
	}
	return sdk.APIVersion
}

// save writes the record. It returns an error if the stored document has changed since the
// record was read.
func (r *Record) save(ctx context.Context, s *store.Store) error {
	r.Log = r.Log[max(0, len(r.Log)-maxLogEntries):]
	text, err := r.render()
	if err == nil {
		err = s.Replace(ctx, Prefix+r.Channel, text, r.storedText)
	}
	if err != nil {
		return fmt.Errorf("release of %s: %w", r.Channel, err)
	}
	r.storedText = text
	return nil
}

// render drops the differences, the oldest changes and then all facts until the document fits the
// size limit: a long record must not stop a release.
func (r *Record) render() (string, error) {
	r.APIVersion = r.apiVersion()
	for {
		text, err := sdk.Render(r.toStored())
		switch {
		case len(text) > documents.MaxStoredBytes && len(r.Log) > maxLogEntries/4:
			r.Log = r.Log[len(r.Log)/4:]
		case !errors.Is(err, sdk.ErrTooLarge):
			return text, err
		case r.Facts.Differences != nil:
			r.Facts.Differences = nil
		case len(r.Log) > 1:
			r.Log = r.Log[len(r.Log)/4+1:]
		case r.Facts.Before != nil || r.Facts.After != nil || r.Facts.Drains != nil:
			r.Facts = Facts{Down: r.Facts.Down, External: r.Facts.External, Config: r.Facts.Config}
		case r.watch.Baseline != nil || r.watch.Excused != nil:
			r.watch.Baseline, r.watch.Excused = nil, nil
		default:
			return text, err
		}
	}
}

// applyChange applies the input of a change to the state, completes the change and writes the record.
func (r *Record) applyChange(ctx context.Context, s *store.Store, c Change) error {
	in, changed := c.Input, *r
	if c.watch != nil {
		changed.watch, c.watch = *c.watch, nil
	}
	next, code, err := changed.next(in)
	if err != nil {
		return fmt.Errorf("release of %s: %w", r.Channel, err)
	}
	c.Why, c.Health = truncateReason(c.Why), truncateReason(c.Health)
	switch in {
	case Fail, GateBad, inputAsk, inputAbortTooLate, Abort, Rollback:
		next.Why = c.Why
	}
	doc, err := s.Document(ctx, r.Channel)
	if err != nil {
		return err
	}
	if next.At != r.State.At || next.Back != r.State.Back || in == Rollback || next.Status == Aborting {
		changed.Overrides = nil
	}
	changed.State, changed.Code, changed.rollbackState = next, code, nil
	changed.Revision = max(r.Revision, doc.Release.Fence) + 1
	if in != Elapsed && in != Fail && in != Override && in != Shift {
		changed.Base = doc.Revision
	}
	now := time.Now().UTC().Truncate(time.Millisecond)
	if in != Override && in != Shift { // the hold time continues
		changed.Since = now
	}
	if changed.updateWatch(r, in, now); next.Over() {
		c.Health = changed.finalVerdict()
	}
	c.Revision, c.At, c.Step, c.Status = changed.Revision, now, r.Step().String(), next.Status
	c.IsLastChanceToAbort = changed.IsLastChanceToAbort()
	changed.addToLog(c, doc.Channel)
	if err := changed.save(ctx, s); err != nil {
		return err
	}
	*r = changed
	return nil
}
