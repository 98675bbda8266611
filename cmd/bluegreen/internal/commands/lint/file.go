package lint

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"regexp"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
	"github.com/bluegreen-go/bluegreen/internal/crossings"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/input/ids"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// fileKind is a kind of file that the commands can read.
type fileKind struct {
	name       string
	schemaType reflect.Type // the type with the file's fields; nil: not a YAML mapping
	lint       func(name, content string) ([]store.Finding, error)
}

// yamlFileKinds lists the kinds of YAML files. If two fit a file equally well, the first one is used.
var yamlFileKinds = []fileKind{
	{"a release's plan", reflect.TypeFor[plan.Plan](), lintPlan},
	{"gray rules", reflect.TypeFor[transition.Gray](), lintGrayRules},
	{"conditions of a lane", reflect.TypeFor[struct {
		When []condition.Condition `yaml:"when"`
	}](), lintWithParser(func(t string) error { _, err := store.ParseConditions(t); return err })},
	{"a channel's document", reflect.TypeFor[sdk.Channel](), func(_, t string) ([]store.Finding, error) { return store.LintDocument(t), nil }},
	{"the index of channels", reflect.TypeFor[sdk.Index](), lintWithParser(func(t string) error { _, err := sdk.ParseIndexStrict(t); return err })},
	{"a version set document", reflect.TypeFor[line.Line](), lintWithParser(func(t string) error { _, err := line.Parse(t); return err })},
}

// The kinds of other files.
var (
	tokenFileKind   = fileKind{name: "tokens of the panel", lint: lintWithParser(func(t string) error { _, err := auth.ParseTokens(t); return err })}
	traceFileKind   = fileKind{name: "recorded traces", lint: lintWithParser(func(t string) error { return crossings.Read(strings.NewReader(t), func(crossings.Span) {}) })}
	trafficFileKind = fileKind{name: "recorded requests", lint: lintWithParser(func(t string) error { _, err := preview.ReadTraffic(strings.NewReader(t)); return err })}
	idFileKind      = fileKind{name: "a list of ids", lint: lintIDs}
)

// errUnknownFileKind reports that the file is of an unknown kind.
var errUnknownFileKind = errors.New("unknown file type: want a plan, gray rules, conditions, a document, ids, tokens, traces or requests")

// detectFileKind detects the kind of a file by its content. If it cannot, the error contains the reason.
func detectFileKind(content string) (*fileKind, error) {
	trimmed := strings.TrimSpace(content)
	if trimmed == "" {
		return nil, sdk.ErrEmptyDocument
	}
	if trimmed[0] == '{' || trimmed[0] == '[' {
		if kind := detectJSONKind(trimmed); kind != nil {
			return kind, nil
		}
	}
	for l := range strings.Lines(trimmed) {
		if words := strings.Fields(l); len(words) == 3 && strings.HasPrefix(words[2], "sha256:") {
			return &tokenFileKind, nil
		}
	}
	top, problem := fields.ParseTree(content)
	if problem != nil {
		if mayBeIDList(content) {
			return &idFileKind, nil
		}
		return nil, problem
	}
	if top.Kind == yaml.DocumentNode {
		top = top.Content[0]
	}
	if top.Kind == yaml.ScalarNode {
		return &idFileKind, nil
	}
	var best *fileKind
	most := 0
	for i := range yamlFileKinds {
		if n := fields.CountKnownFields(top, yamlFileKinds[i].schemaType); n > most {
			best, most = &yamlFileKinds[i], n
		}
	}
	switch {
	case best != nil:
		return best, nil
	case mayBeIDList(content):
		return &idFileKind, nil
	}
	return nil, errUnknownFileKind
}

// yamlKeyPattern matches a line that begins with the key of a YAML mapping or of a JSON object.
var yamlKeyPattern = regexp.MustCompile(`(?m)^[ \t{\[-]*"?[A-Za-z]+"?[:：]( |\r?$|[\[{"])`)

// mayBeIDList reports whether a file that is no known document can be a list of IDs.
func mayBeIDList(content string) bool { return !yamlKeyPattern.MatchString(content) }

// isIDListInOtherText reports whether a file that package text refuses can be a list of IDs.
func isIDListInOtherText(raw []byte) bool {
	content, _, err := ids.Decode(raw)
	return err == nil && mayBeIDList(content)
}

// detectJSONKind detects the kind of a JSON file by its first object. It returns nil if the fields must
// decide, as in YAML.
func detectJSONKind(content string) *fileKind {
	var first map[string]json.RawMessage
	dec := json.NewDecoder(strings.NewReader(content))
	if content[0] == '[' {
		_, _ = dec.Token() // the bracket
	}
	if dec.Decode(&first) != nil {
		return nil
	}
	has := func(names ...string) bool {
		for _, n := range names {
			if _, ok := first[n]; ok {
				return true
			}
		}
		return false
	}
	switch {
	case has("resourceSpans", "batches", "trace", "data", "resourceLogs", "resourceMetrics", "localEndpoint"):
		return &traceFileKind
	case (has("seed", "calls", "user", "at") || bytes.HasPrefix(first["attributes"], []byte("{"))) && !has("apiVersion"):
		return &trafficFileKind
	}
	return nil
}

// lintFile checks a file and returns its detected kind.
func lintFile(name string) (kind string, found []store.Finding, err error) {
	raw, err := text.ReadBytes(name, text.MaxDataFileSize)
	if err != nil {
		return "", nil, err
	}
	content, err := text.Decode(raw)
	if ids.IsWorkbook(raw) || err != nil && isIDListInOtherText(raw) { // only IDs are read from such files
		found, err = lintIDs(name, string(raw))
		return idFileKind.name, found, err
	}
	if err != nil {
		return "", []store.Finding{{Severity: store.SeverityProblem, Where: name, Text: err.Error()}}, nil
	}
	k, err := detectFileKind(content)
	if err != nil {
		return "", []store.Finding{{Severity: store.SeverityProblem, Where: name, Text: err.Error()}}, nil
	}
	for _, doubt := range fields.Doubts(content) {
		found = append(found, store.Finding{Severity: store.SeverityNotice, Where: name, Text: doubt.Error()})
	}
	more, err := k.lint(name, content)
	return k.name, append(found, more...), err
}

// lintWithParser returns a check that turns each line of a parser's error into a finding.
func lintWithParser(parse func(string) error) func(name, content string) ([]store.Finding, error) {
	return func(name, content string) (found []store.Finding, _ error) {
		if err := parse(content); err != nil {
			for l := range strings.Lines(err.Error()) {
				found = append(found, store.Finding{Severity: store.SeverityProblem, Where: name, Text: strings.TrimSpace(l)})
			}
		}
		return found, nil
	}
}

func lintIDs(name, content string) (found []store.Finding, _ error) {
	l, err := ids.Read([]byte(content), ids.Selection{})
	if err != nil {
		return []store.Finding{{Severity: store.SeverityProblem, Where: name, Text: err.Error()}}, nil //nolint:nilerr // the error is the finding
	}
	for _, warning := range l.Warnings {
		found = append(found, store.Finding{Severity: store.SeverityNotice, Where: name, Text: warning})
	}
	return found, nil
}

// lintGrayRules also accepts the gray rules of lines of version sets, which differ only in the result of
// a rule.
func lintGrayRules(name, content string) ([]store.Finding, error) {
	if _, err := versionset.ParseGray(content); err == nil {
		return nil, nil
	}
	return lintWithParser(func(t string) error { _, err := transition.ParseGray(t); return err })(name, content)
}

func lintPlan(name, content string) ([]store.Finding, error) {
	p, err := plan.ParseUnnamed(content)
	if err != nil {
		return lintWithParser(func(string) error { return err })(name, content)
	}
	stages, err := input.SelectStages(content, p, "")
	if err != nil {
		return nil, err
	}
	found, _ := lintWithParser(func(text string) error { return plan.CheckCredentials(text) })(name, content)
	for _, s := range stages {
		where := name
		if s.Stage != "" {
			where += ", stage " + s.Stage
		}
		e := preview.Offline(time.Now())
		e.Jitter = sdk.DefaultJitter
		f, err := preview.Look(s.Plan, e)
		if err != nil {
			return nil, err
		}
		for _, r := range f.Risks {
			fix, code := r.Mend.String(), r.Code
			r.Mend, r.Code = message.Message{}, ""
			found = append(found, store.Finding{Severity: store.SeverityNotice, Where: where, Text: r.String(), Mend: fix, Code: code})
		}
	}
	return found, nil
}
