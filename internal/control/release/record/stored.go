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
	"github.com/bluegreen-go/bluegreen/sdk"
)

// storedRecord is the document of a [Record].
type storedRecord struct {
	Record     `yaml:",inline"`
	planCopies `yaml:",inline"`

	Watch *monitor.Stored `yaml:"watch"` // nil: a version before 0.4.0 has written the document
	Train train           `yaml:"train,omitempty"`

	givenPlan `yaml:",inline"`
}

// renderWhole returns the text of the document, with all that the record has.
func (r *Record) renderWhole() (string, error) {
	if err := r.writeDefaults(); err != nil {
		return "", err
	}
	s := &storedRecord{Record: *r, Watch: new(r.watch.Stored()), Train: r.train, givenPlan: r.storedPlan.given}
	s.Plan = escapeEnvelope(r.storedPlan.text)
	return sdk.Render(s)
}

// Parse returns the record in the text of a document.
func Parse(channel, text string) (*Record, error) {
	return ParseWith(func(into any) error { return yaml.Unmarshal([]byte(text), into) }, channel, text)
}

// ParseWith is like [Parse], with a function that decodes the text.
func ParseWith(decode func(into any) error, channel, text string) (*Record, error) {
	stored := &storedRecord{}
	if err := decode(stored); err != nil {
		return nil, message.AboutRelease.NewError(channel, err)
	}
	r := &stored.Record
	r.Plan = cmp.Or(stored.mostComplete(), r.Plan)
	r.storedText = text
	r.train = stored.Train
	p, err := plan.ParseStored(r.Plan, r.Stage, stored.Supplement)
	if err == nil {
		p, err = r.openEnvelope(p, stored.Supplement)
	}
	if err != nil {
		return nil, textInPlan.NewError(channel, err)
	}
	r.restoreGivenPlan(stored.givenPlan)
	r.setPlan(p)
	r.watch = r.questionsInLog()
	if stored.Watch != nil {
		r.watch = stored.Watch.State(r.First())
	}
	r.restoreCodes()
	r.hideStoredSecrets()
	r.restoreEvents()
	n := len(r.Machine().Steps(r.State))
	hasStep := 0 <= r.State.At && r.State.At < n || r.State.At == n && r.State.Over()
	if r.APIVersion != r.apiVersion() || !hasStep {
		return nil, textInvalidRecord.NewError(channel, sdk.ErrInvalidDocument, r.State.At, n, r.APIVersion)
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
	p.Add = slices.Concat(p.Add, Without(r.train.Joined, p.Add))
	r.plan = p
	r.machine = New(p)
}

// maxInitialRecordSize is the largest record with which a release begins, in bytes. The rest of
// [fields.MaxSize] is for later changes: a release whose record is full could not even be aborted.
const maxInitialRecordSize = 248 << 10

// CheckSize returns an error if the record of a new release is too large, even without the copies of its plan. The
// record must also fit in the form of version 0.9.0, whose abort writes it again.
func (r *Record) CheckSize() error {
	r.APIVersion = r.apiVersion()
	var err error
	isTooLarge := func() bool {
		var text string
		text, err = r.renderWhole()
		return errors.Is(err, sdk.ErrTooLarge) || len(text)+r.bytesThat090Adds() > maxInitialRecordSize
	}
	if isTooLarge() {
		if r.dropCopies(); isTooLarge() {
			return textPlanTooLarge.NewError(sdk.ErrTooLarge, value.Size(maxInitialRecordSize))
		}
	}
	return err
}

// Render returns the text of the document. It drops the codes of texts, the differences, the oldest changes and then all
// facts until the text fits the size limit: a long record must not stop a release.
func (r *Record) Render() (string, error) {
	r.APIVersion = r.apiVersion()
	r.Log = r.Log[max(0, len(r.Log)-maxLogEntries):]
	r.train.Texts = r.collectCodes()
	defer func() { r.train.Texts = nil }()
	for {
		text, err := r.renderWhole()
		switch isLarge := len(text) > documents.MaxStoredBytes || errors.Is(err, sdk.ErrTooLarge); {
		case isLarge && r.train.ResultsAtStop != nil:
			r.train.ResultsAtStop = nil
		case isLarge && len(r.train.Texts) > 0:
			r.train.Texts = r.train.Texts[len(r.train.Texts)/2+1:]
		case len(text) > documents.MaxStoredBytes && len(r.Log) > maxLogEntries/4:
			r.Log = r.Log[len(r.Log)/4:]
		case !errors.Is(err, sdk.ErrTooLarge):
			return text, err
		case r.Facts.Differences != nil, r.train.Results != nil:
			r.train.Results = nil
			r.Facts.Differences = nil
		case len(r.Log) > 1:
			r.Log = r.Log[len(r.Log)/4+1:]
		case r.Facts.After != nil || r.Facts.Drains != nil || r.Facts.Gaps != nil || r.Facts.Cause != nil:
			r.Facts = Facts{Before: r.Facts.Before, Down: r.Facts.Down, External: r.Facts.External, Config: r.Facts.Config}
		case r.Facts.Before != nil && !r.ListsVersions(): // a plan with versions needs them to know what it changes
			r.Facts.Before = nil
		case r.watch.Baseline != nil || r.watch.Excused != nil:
			r.watch.DropSamples()
		case r.watch.Told.Incidents != nil:
			r.watch.Told.Incidents = nil
		default:
			return text, err
		}
	}
}
