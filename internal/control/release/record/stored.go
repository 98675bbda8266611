package record

import (
	"cmp"
	"errors"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/unknown"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// storedRecord is the document of a [Record].
type storedRecord struct {
	Record     `yaml:",inline"`
	planCopies `yaml:",inline"`

	Watch *monitor.Stored `yaml:"watch"` // nil: a version before 0.4.0 has written the document
	Train train           `yaml:"train,omitempty"`
	// Program is the version of the program that has begun the release; "": unknown.
	Program string `yaml:"program,omitempty"`

	givenPlan `yaml:",inline"`
}

// renderWhole returns the text of the document, with all that the record has, and with the codes of texts.
func (r *Record) renderWhole(texts []message.Coded) (string, error) {
	if err := r.writeDefaults(); err != nil {
		return "", err
	}
	s := &storedRecord{Record: *r, Watch: new(r.watch.Stored()), Train: newTrain(&r.Facts, texts), Program: r.later.program, givenPlan: r.storedPlan.given}
	s.Plan = escapeEnvelope(r.storedPlan.text)
	return sdk.Render(r.later.fields.AddTo(s))
}

// Parse returns the record in the text of a document.
func Parse(channel, text string) (*Record, error) {
	var tree yaml.Node
	if err := yaml.Unmarshal([]byte(text), &tree); err != nil {
		return nil, message.AboutRelease.NewError(channel, err)
	}
	return Decode(channel, text, &tree)
}

// Decode is like [Parse], for a caller that has the syntax tree of the text. It does not change the tree.
func Decode(channel, text string, tree *yaml.Node) (*Record, error) {
	stored := &storedRecord{}
	if err := tree.Decode(stored); err != nil {
		return nil, message.AboutRelease.NewError(channel, err)
	}
	r := &stored.Record
	r.later = laterVersion{stored.Program, unknown.Collect(tree, stored)}
	r.Plan = cmp.Or(stored.mostComplete(), r.Plan)
	r.storedText = text
	p, err := plan.ParseStored(r.Plan, r.Stage, stored.Supplement)
	if err == nil {
		p, err = r.openEnvelope(p, stored)
	}
	if err != nil {
		return nil, r.later.explain(textInPlan.NewError(channel, err))
	}
	stored.Train.addTo(&r.Facts)
	r.restoreGivenPlan(stored.givenPlan)
	r.setPlan(p)
	r.watch = r.questionsInLog()
	if stored.Watch != nil {
		r.watch = stored.Watch.State(r.First())
	}
	r.restoreCodes(stored.Train.Texts)
	r.hideStoredSecrets()
	r.restoreEvents()
	n := len(r.Machine().Steps(r.State))
	hasStep := 0 <= r.State.At && r.State.At < n || r.State.At == n && r.State.Over()
	if !apiVersionPattern.MatchString(r.APIVersion) || !hasStep {
		return nil, r.later.explain(textInvalidRecord.NewError(channel, sdk.ErrInvalidDocument, r.State.At, n, r.APIVersion))
	}
	if r.Code.Blue.Runs == "" || r.Code.Green.Runs == "" {
		r.Code = r.machine.Code(r.State)
	}
	return r, nil
}

// StoredText returns the text of the document that the next write of the record replaces.
func (r *Record) StoredText() string { return r.storedText }

// SetStoredText sets the result of [Record.StoredText].
func (r *Record) SetStoredText(text string) { r.storedText = text }

// setPlan sets the plan that the release executes. A release that replaces another one begins with
// the colour that is drained, and does not give it a share before its deployment.
func (r *Record) setPlan(p *plan.Plan) {
	if r.Replaces != nil {
		p.First = r.Replaces.First
		p.Drain = plan.Ramp{}
	}
	p.First = cmp.Or(r.BeginsWith, p.First)
	p.Add = slices.Concat(p.Add, Without(r.Facts.Joined, p.Add))
	r.plan = p
	r.machine = New(p)
}

// maxInitialRecordSize is the largest record with which a release begins, in bytes. The rest of
// [fields.MaxSize] is for later changes: a release whose record is full could not even be aborted.
const maxInitialRecordSize = 248 << 10

// CheckSize returns an error if the record of a new release is too large, even without the user's text of its plan.
func (r *Record) CheckSize() error {
	r.APIVersion = r.apiVersion()
	var err error
	isTooLarge := func() bool {
		var text string
		text, err = r.renderWhole(nil)
		return errors.Is(err, sdk.ErrTooLarge) || len(text) > maxInitialRecordSize
	}
	if isTooLarge() {
		if r.storedPlan.given.Text = ""; isTooLarge() {
			return textPlanTooLarge.NewError(sdk.ErrTooLarge, value.Size(maxInitialRecordSize))
		}
	}
	return err
}

// Render returns the text of the document. It drops the codes of texts, the differences, the oldest changes, the facts
// and then the unknown fields until the text fits the size limit: a long record must not stop a release.
func (r *Record) Render() (string, error) {
	r.APIVersion = r.apiVersion()
	r.Log = r.Log[max(0, len(r.Log)-maxLogEntries):]
	for texts := r.collectCodes(); ; {
		text, err := r.renderWhole(texts)
		switch isLarge := len(text) > documents.MaxStoredBytes || errors.Is(err, sdk.ErrTooLarge); {
		case isLarge && r.Facts.ResultsAtStop != nil:
			r.Facts.ResultsAtStop = nil
		case isLarge && len(texts) > 0:
			texts = texts[len(texts)/2+1:]
		case len(text) > documents.MaxStoredBytes && len(r.Log) > maxLogEntries/4:
			r.Log = r.Log[len(r.Log)/4:]
		case !errors.Is(err, sdk.ErrTooLarge):
			return text, err
		case r.Facts.Differences != nil, r.Facts.Results != nil:
			r.Facts.Results = nil
			r.Facts.Differences = nil
		case len(r.Log) > 1:
			r.Log = r.Log[len(r.Log)/4+1:]
		case r.Facts.After != nil || r.Facts.Drains != nil || r.Facts.Gaps != nil || r.Facts.Cause != nil:
			r.Facts.dropDetails()
		case r.Facts.Before != nil && !r.ListsVersions(): // a plan with versions needs them to know what it changes
			r.Facts.Before = nil
		case r.watch.Baseline != nil || r.watch.Excused != nil:
			r.watch.DropSamples()
		case r.watch.Told.Incidents != nil:
			r.watch.Told.Incidents = nil
		case r.later.fields != unknown.Fields{}:
			r.later.fields = unknown.Fields{}
		default:
			return text, err
		}
	}
}
