package record

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// storedRecord is the document of a [Record]. Earlier versions refuse a plan with a field that they do not know, and
// then could not even abort its release. So the field plan lacks such fields; the steps are the same.
type storedRecord struct {
	Record `yaml:",inline"`

	// WrittenPlan is the plan for version 0.3.0, CompletePlan that for 0.4.0, LatestPlan that for 0.5.0 and 0.6.0,
	// PlanFor070 that for 0.7.0, and PlanAfter070 that for later ones. Each is "" if it would repeat the one before.
	WrittenPlan  string       `yaml:"writtenPlan,omitempty"`
	CompletePlan string       `yaml:"completePlan,omitempty"`
	LatestPlan   string       `yaml:"latestPlan,omitempty"`
	PlanFor070   string       `yaml:"planFor070,omitempty"`
	PlanAfter070 string       `yaml:"planAfter070,omitempty"`
	Watch        *storedWatch `yaml:"watch"` // nil: an earlier version has written the document
	Train        train        `yaml:"train,omitempty"`

	givenPlan `yaml:",inline"`
}

// storedWatch has two fields that are always true. Without them, versions 0.4.0 and 0.5.0 would apply older rules.
type storedWatch struct {
	WatchesAllSteps bool `yaml:"allSteps"`
	FindsCause      bool `yaml:"findsCause"`

	monitor.Stored `yaml:",inline"`
}

// renderWhole returns the text of the document, with all that the record has.
func (r *Record) renderWhole() (string, error) {
	if err := r.writeDefaults(); err != nil {
		return "", err
	}
	stored := *r
	stored.Plan = r.storedPlan.text
	return stored.renderStored()
}

// renderStored returns the text of the document, for a record whose field Plan has the stored plan.
func (r *Record) renderStored() (string, error) {
	if !r.needsEnvelope() {
		return sdk.Render(r.toStored(r.Plan))
	}
	standIn, err := r.standIn()
	if err != nil {
		return "", err
	}
	envelope, err := r.envelopeLine()
	if err != nil {
		return "", err
	}
	s := r.toStored(standIn)
	s.Train.origin = origin{}
	for _, text := range []*string{&s.Plan, &s.WrittenPlan, &s.CompletePlan, &s.LatestPlan, &s.PlanFor070, &s.PlanAfter070} {
		if *text != "" {
			*text = envelope + *text
		}
	}
	return sdk.Render(s)
}

// toStored returns the document for the text of a plan that needs no envelope.
func (r *Record) toStored(planText string) *storedRecord {
	s := &storedRecord{Record: *r, Watch: &storedWatch{true, true, r.watch.Stored()}, Train: r.train, givenPlan: r.storedPlan.given}
	s.Plan = planText
	if text, isShorter := withoutFields(s.Plan, fieldsAfter070); isShorter {
		s.PlanAfter070 = s.Plan
		s.Plan = text
	}
	if text, isShorter := withoutFields(s.Plan, fieldsAfter060); isShorter {
		s.PlanFor070 = s.Plan
		s.Plan = text
	}
	if text, isShorter := withoutFields(s.Plan, fieldsAfter040); isShorter {
		s.LatestPlan = s.Plan
		s.Plan = text
	}
	if text, isShorter := withoutFields(s.Plan, fieldsAfter030); isShorter {
		s.CompletePlan = s.Plan
		s.Plan = text
	}
	const maxCopiedBytes = 16 << 10 // a larger plan needs the space itself
	if r.needsConfigSupport() {
		s.WrittenPlan = s.Plan
		s.Plan = r.placeholderPlan()
	} else if text, isShorter := withoutFields(s.Plan, fieldsAfter020); isShorter && len(s.Plan) <= maxCopiedBytes {
		s.WrittenPlan = s.Plan
		s.Plan = text
	}
	return s
}

// Parse returns the record in the text of a document.
func Parse(channel, text string) (*Record, error) {
	stored := &storedRecord{}
	if err := yaml.Unmarshal([]byte(text), stored); err != nil {
		return nil, message.AboutRelease.NewError(channel, err)
	}
	r := &stored.Record
	r.Plan = cmp.Or(stored.PlanAfter070, stored.PlanFor070, stored.LatestPlan, stored.CompletePlan, stored.WrittenPlan, r.Plan)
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

// apiVersion returns the apiVersion of the record. While the steps are not those of the plan's text, it
// is one that earlier runners refuse: they would execute the wrong steps.
func (r *Record) apiVersion() string {
	switch {
	case r.State.Over():
		return sdk.APIVersion
	case r.needsConfigSupport():
		return sdk.APIVersion + ".3"
	case r.State.route() == restoringReversed, r.BeginsWith != sdk.Neutral:
		return sdk.APIVersion + ".2"
	case r.State.route().restoresSecond(), r.Replaces != nil:
		return sdk.APIVersion + ".1"
	}
	return sdk.APIVersion
}

// maxInitialRecordSize is the largest record with which a release begins, in bytes. The rest of
// [fields.MaxSize] is for later changes: a release whose record is full could not even be aborted.
const maxInitialRecordSize = 248 << 10

// CheckSize returns an error if the record of a new release is too large, even without the copies of its plan.
func (r *Record) CheckSize() error {
	r.APIVersion = r.apiVersion()
	var err error
	isTooLarge := func() bool {
		var text string
		text, err = r.renderWhole()
		return errors.Is(err, sdk.ErrTooLarge) || len(text) > maxInitialRecordSize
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

// The paths of the fields that earlier versions do not know, and may ignore.
var (
	fieldsAfter020 = [][]string{{"messages"}, {"jobs"}, {"ramp", "startRate"}, {"notify", "language"}}
	fieldsAfter030 = [][]string{{"verify", "finalHold"}}
	fieldsAfter040 = [][]string{{"verify", "witness"}}
	fieldsAfter060 = [][]string{{"traceURL"}, {"waits", "answer"}}
	fieldsAfter070 = [][]string{{"optionalReferences"}}
)

// withoutFields removes fields from a plan and its stages, and reports whether it has found one.
func withoutFields(text string, paths [][]string) (shorter string, found bool) {
	var root yaml.Node
	if !slices.ContainsFunc(paths, func(path []string) bool { return strings.Contains(text, path[len(path)-1]) }) || yaml.Unmarshal([]byte(text), &root) != nil {
		return "", false
	}
	for _, path := range paths {
		found = removeField(&root, path) || found
		found = removeField(&root, append([]string{"stages"}, path...)) || found
	}
	shorter, err := sdk.Render(&root)
	return shorter, found && err == nil
}

// removeField removes the field at a path, and reports whether it has found one. It looks into each item of a list.
func removeField(n *yaml.Node, path []string) (found bool) {
	if len(path) == 0 {
		return false
	}
	name, rest := path[0], path[1:]
	for i, child := range n.Content {
		switch isKey := i%2 == 0; {
		case n.Kind != yaml.MappingNode:
			found = removeField(child, path) || found
		case isKey && child.Value == "<<":
			found = removeField(n.Content[i+1], path) || found
		case !isKey || child.Value != name:
			continue
		case len(rest) > 0:
			return removeField(n.Content[i+1], rest) || found
		default:
			n.Content = slices.Delete(n.Content, i, i+2)
			return true
		}
	}
	return found
}

// needsConfigSupport reports whether version 0.2.0 cannot read the plan, or would ignore pins.
func (r *Record) needsConfigSupport() bool {
	if !r.plan.Deploy.Manual && r.needsEnvelope() { // the stand-in lacks the field config
		return r.HasConfig()
	}
	if r.HasConfig() || len(r.plan.Config) > 0 {
		return true
	}
	if r.Stage == "" {
		return false
	}
	whole, err := plan.Parse(r.Plan)
	return err == nil && (whole.Config != nil || slices.ContainsFunc(whole.Stages, func(s plan.Stage) bool { return s.Config != nil }))
}

// placeholderPlan returns a plan with the same steps that version 0.2.0 can read, so that it can begin the
// next release. The plan has another release name than the channel. So that version refuses a rollback,
// which would restore the code without the configuration.
func (r *Record) placeholderPlan() string {
	p := r.plan
	var text strings.Builder
	fmt.Fprintf(&text, "apiVersion: %s\nchannel: %q\nrelease: %.50s.needs-0.3.0\nfirst: %s\n", sdk.APIVersion, p.Channel, p.Release, p.First)
	if p.Deploy.Manual {
		text.WriteString("deploy: {manual: true}\n")
	} else {
		text.WriteString("deploy: {command: exit 1}\n")
	}
	for _, ramp := range []struct {
		field string
		steps plan.Percents
	}{{"drain", p.Drain.Steps}, {"ramp", p.Ramp.Steps}, {"balance", p.Balance.Steps}} {
		if len(ramp.steps) > 0 {
			fmt.Fprintf(&text, "%s:\n  steps:\n", ramp.field)
		}
		for _, share := range ramp.steps {
			fmt.Fprintf(&text, "    - %s\n", share)
		}
	}
	if r.Stage != "" {
		fmt.Fprintf(&text, "stages: [{name: %q}]\n", r.Stage)
	}
	return text.String()
}
