package sdk

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/unknown"
)

// Features that a document can list in requires.
const (
	featureEntryRules  = "entry-rules"
	featureTenantRings = "rings"
	featureGuestPasses = "passes"
)

var supportedFeatures = map[string]bool{featureEntryRules: true, featureTenantRings: true, featureGuestPasses: true}

// Errors for documents that cannot be read. Each is wrapped in a [FieldError] or in an error of
// the YAML reader.
var (
	ErrEmptyDocument   = message.DeclareError("document.empty", "document is empty")
	ErrTooLarge        = message.DeclareError("document.too-large", "document is too large")
	ErrUnknownFeature  = message.DeclareError("rules.unknown-feature.v2", "requires a feature that this version does not know")
	ErrUnknownVersion  = message.DeclareError("rules.unknown-version.v2", "unknown apiVersion")
	ErrInvalidDocument = message.DeclareError("document.invalid", "invalid document")
)

// FieldError is one error in a rule document.
type FieldError struct {
	Line  int    // 1-based; 0 if unknown
	Field string // path of the field, such as share.blue; empty: the whole document
	Err   error
}

// Error returns the message with line and field.
func (e *FieldError) Error() string {
	return (*fields.Problem)(e).Error()
}

// Message returns the text of the error in the form that the panel translates.
func (e *FieldError) Message() message.Message { return (*fields.Problem)(e).Message() }

// Unwrap returns the cause.
func (e *FieldError) Unwrap() error { return e.Err }

// ParseChannel reads a channel's document in the way a process does. It accepts unknown fields.
// It returns an error if the document is invalid or if requires names an unknown feature.
func ParseChannel(doc string) (*Channel, error) {
	return parseChannel(doc, false)
}

// ParseChannelStrict reads a channel's document that a person has written: an unknown field is
// also an error.
func ParseChannelStrict(doc string) (*Channel, error) {
	return parseChannel(doc, true)
}

// ReadStrict reads a YAML document that was written by hand into a value, and validates it.
// Unknown fields are errors. ReadStrict adds the line to each [FieldError] returned by Validate.
func ReadStrict(doc string, into interface{ Validate() error }) error {
	return decodeAndValidate(doc, into, fields.Mode{Strict: true, Typed: true})
}

// Read reads a YAML document like [ReadStrict], but ignores unknown fields. Processes use it to
// read published documents.
//
// Read, [ReadStrict] and [Render] call the YAML methods of go.yaml.in/yaml/v3, not those of gopkg.in/yaml.v3.
func Read(doc string, into interface{ Validate() error }) error {
	return decodeAndValidate(doc, into, fields.Mode{})
}

func decodeAndValidate(doc string, into interface{ Validate() error }, mode fields.Mode) error {
	root, err := decode(doc, into, mode)
	if err != nil {
		return err
	}
	return addLineNumbers(root, into.Validate())
}

func parseChannel(doc string, strict bool) (*Channel, error) {
	ch, _, err := readChannel(doc, strict)
	return ch, err
}

func readChannel(doc string, strict bool) (*Channel, *yaml.Node, error) {
	ch := &Channel{}
	root, err := decode(doc, ch, fields.Mode{Strict: strict})
	if err != nil {
		return nil, nil, err
	}
	if err := checkRequires(ch.APIVersion, ch.Requires); err != nil {
		return nil, nil, addLineNumbers(root, err)
	}
	ch.unknown = unknown.Collect(root, ch)
	if ch.WhenEmpty == "" {
		ch.WhenEmpty = UseOther
	}
	if err := ch.Validate(); err != nil {
		return nil, nil, addLineNumbers(root, err)
	}
	return ch, root, nil
}

// ParseIndex reads the index document and accepts unknown fields.
func ParseIndex(doc string) (*Index, error) { return parseIndex(doc, false) }

// ParseIndexStrict reads the index document; an unknown field is an error.
func ParseIndexStrict(doc string) (*Index, error) { return parseIndex(doc, true) }

func parseIndex(doc string, strict bool) (*Index, error) {
	ix := &Index{}
	root, err := decode(doc, ix, fields.Mode{Strict: strict})
	if err != nil {
		return nil, err
	}
	if err := checkRequires(ix.APIVersion, ix.Requires); err != nil {
		return nil, addLineNumbers(root, err)
	}
	ix.unknown = unknown.Collect(root, ix)
	if err := ix.Validate(); err != nil {
		return nil, addLineNumbers(root, err)
	}
	return ix, nil
}

// Document returns the channel as a YAML document for publishing. It has the unknown fields that [ParseChannel] has read.
func (c *Channel) Document() (string, error) { return Render(c.unknown.AddTo(c)) }

// Document returns the index as a YAML document for publishing. It has the unknown fields that [ParseIndex] has read.
func (ix *Index) Document() (string, error) { return Render(ix.unknown.AddTo(ix)) }

// UnknownFields returns the paths of the fields that [ParseChannel] has read, and that this version does not know.
func (c *Channel) UnknownFields() []string { return c.unknown.Names() }

// UnknownFields returns the paths of the fields that [ParseIndex] has read, and that this version does not know.
func (ix *Index) UnknownFields() []string { return ix.unknown.Names() }

// Render returns a value as a YAML document that [ReadStrict] and [Read] accept. The error wraps
// [ErrTooLarge] if the document is longer than [fields.MaxSize].
func Render(v any) (string, error) {
	var b bytes.Buffer
	enc := yaml.NewEncoder(&b)
	enc.SetIndent(2)
	if err := enc.Encode(v); err != nil {
		return "", err
	}
	if err := enc.Close(); err != nil {
		return "", err
	}
	if b.Len() > fields.MaxSize {
		return "", textSizeAndLimit.NewError(ErrTooLarge, b.Len(), fields.MaxSize)
	}
	return b.String(), nil
}

// decode reads a document into a value. Each error is a [FieldError]; several are joined.
func decode(doc string, into any, mode fields.Mode) (*yaml.Node, error) {
	if strings.TrimSpace(doc) == "" {
		return nil, ErrEmptyDocument
	}
	if len(doc) > fields.MaxSize {
		return nil, textSizeAndLimit.NewError(ErrTooLarge, len(doc), fields.MaxSize)
	}
	root, problems := fields.Read(doc, into, mode)
	errs := make([]error, len(problems))
	for i, p := range problems {
		errs[i] = &FieldError{Line: p.Line, Field: p.Field, Err: message.Because.NewError(ErrInvalidDocument, p.Err)}
	}
	return root, errors.Join(errs...)
}

// recoverYAML turns a panic of the YAML reader into an error. Some unusual input makes the reader
// panic.
func recoverYAML(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("%w: %v", ErrInvalidDocument, p)
	}
}

func checkRequires(apiVersion string, requires []string) error {
	if apiVersion != APIVersion {
		return &FieldError{Field: "apiVersion", Err: textOtherVersion.NewError(ErrUnknownVersion, apiVersion, APIVersion)}
	}
	for _, f := range requires {
		if !supportedFeatures[f] {
			return &FieldError{Field: "requires", Err: textWithName.NewError(ErrUnknownFeature, f)}
		}
	}
	return nil
}

// addLineNumbers sets the line of each field error in err, found in the document's tree.
func addLineNumbers(root *yaml.Node, err error) error {
	var fe *FieldError
	if errors.As(err, &fe) && fe.Line == 0 {
		fe.Line = lineOfField(root, strings.FieldsFunc(fe.Field, func(r rune) bool { return r == '.' || r == '[' || r == ']' }))
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			_ = addLineNumbers(root, e)
		}
	}
	return err
}

func lineOfField(n *yaml.Node, path []string) int {
	if n.Kind == yaml.DocumentNode && len(n.Content) > 0 {
		n = n.Content[0]
	}
	if len(path) == 0 {
		return n.Line
	}
	switch n.Kind {
	case yaml.MappingNode:
		for i := 0; i+1 < len(n.Content); i += 2 {
			if n.Content[i].Value == path[0] {
				return lineOfField(n.Content[i+1], path[1:])
			}
		}
	case yaml.SequenceNode:
		var i int
		if _, err := fmt.Sscanf(path[0], "%d", &i); err == nil && i < len(n.Content) {
			return lineOfField(n.Content[i], path[1:])
		}
	}
	return n.Line
}

var (
	channelNamePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,63}$`)
	serviceNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._/:-]{0,127}$`)
)

// maxShare keeps the arithmetic of the split exact.
const maxShare = 1 << 20

// Validate returns all errors in the channel. Each is a [*FieldError]; several are joined.
func (c *Channel) Validate() error {
	v := validator{}
	v.check(channelNamePattern.MatchString(c.Name), "channel", textBadName, c.Name, value.FlawOf(c.Name, channelNamePattern), value.RuleOf(channelNamePattern))
	v.check(c.Revision > 0, "revision", textNotPositive, c.Revision)
	v.check(c.State == Idle || c.State == Active, "state", textUnknownState, c.State)
	v.check(c.WhenEmpty == UseOther || c.WhenEmpty == Fail || c.WhenEmpty == "", "whenEmpty", textUnknownPolicy, c.WhenEmpty)
	v.check(len(c.Services) > 0 || c.State != Active, "services", textNoService)
	seen := map[string]bool{}
	for i, s := range c.Services {
		field := fmt.Sprintf("services[%d]", i)
		v.check(serviceNamePattern.MatchString(s), field, textBadService, s, value.FlawOf(s, serviceNamePattern))
		v.check(!seen[s], field, textServiceTwice, s)
		seen[s] = true
	}
	c.validateSharesAndStages(&v)
	for _, f := range c.Needs() {
		v.check(slices.Contains(c.Requires, f), "requires", textUnlistedFeature, f)
	}
	v.check(c.Key == "" || c.allowsAttribute(c.Key), "key", textUnknownAttribute, c.Key, c.Attributes)
	c.validateEntry(&v)
	c.validateRings(&v)
	c.validatePasses(&v)
	c.validateZero(&v)
	return errors.Join(v.errs...)
}

func (c *Channel) validateSharesAndStages(v *validator) {
	for _, color := range Colors {
		share, stage := c.Share.Of(color), c.Stage.Of(color)
		v.check(share >= 0 && share <= maxShare, "share."+color.String(), textOutOfRange, share, 0, maxShare)
		v.check(stage <= Full, "stage."+color.String(), textUnknownStage)
		if c.State == Active && share > 0 {
			v.check(stage >= Consuming, "share."+color.String(), textShareAtStage, share, stage)
		}
	}
	v.check(c.Share.Blue > 0 || c.Share.Green > 0, "share", textNoShares)
	if c.State == Active {
		v.check(c.Stage.Blue == Full || c.Stage.Green == Full, "stage", textNoneFull)
	}
}

// Validate returns all errors in the index.
func (ix *Index) Validate() error {
	v := validator{}
	v.check(ix.Revision > 0, "revision", textNotPositive, ix.Revision)
	for _, name := range slices.Sorted(maps.Keys(ix.Channels)) {
		rev := ix.Channels[name]
		v.check(channelNamePattern.MatchString(name), "channels."+name, textBadChannelName, value.FlawOf(name, channelNamePattern))
		v.check(rev > 0, "channels."+name, textRevisionNotPositive, rev)
	}
	for _, name := range slices.Sorted(maps.Keys(ix.Lists)) {
		v.check(channelNamePattern.MatchString(name) && ix.Lists[name] > 0, "lists."+name, textListEntry)
	}
	for _, service := range slices.Sorted(maps.Keys(ix.Owners)) {
		channel := ix.Owners[service]
		v.check(serviceNamePattern.MatchString(service), "owners."+service, textBadServiceName, value.FlawOf(service, serviceNamePattern))
		v.check(channelNamePattern.MatchString(channel), "owners."+service, textBadOwnerName, channel, value.FlawOf(channel, channelNamePattern))
	}
	ix.validateLanes(&v)
	return errors.Join(v.errs...)
}

// maxProblems limits the number of errors that are reported for one document.
const maxProblems = 10

type validator struct{ errs []error }

func (v *validator) check(ok bool, field string, format message.Format, args ...any) {
	if ok || len(v.errs) > maxProblems {
		return
	}
	if len(v.errs) == maxProblems {
		v.errs = append(v.errs, textAndMore.NewError())
		return
	}
	v.errs = append(v.errs, &FieldError{Field: field, Err: message.Because.NewError(ErrInvalidDocument, format.NewError(args...))})
}
