// Package fields decodes YAML into Go values and checks each field against its Go type. All typed
// fields in this module are read with this package. If a value does not fit, the error contains
// the line, the field, the value, the cause and the expected form. No value is rounded or
// dropped.
//
// The struct tag input defines additional rules:
//
//	input:"complete"  the mapping must contain all of its keys
//	input:"name"      the text is a name: white space around it is removed
//	input:"percent"   the number may have a percent sign
//	input:"auto"      the duration may be the word auto, see [Auto]
package fields

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Mode defines how strictly a document is read.
type Mode struct {
	// Strict rejects unknown fields.
	Strict bool
	// Typed accepts values that were written by hand and are unambiguous, such as 5min and "12".
	// Without it, each field must have the exact form that this module writes, because processes
	// of different versions must understand a published document in the same way.
	Typed bool
}

// Problem is an error in one field.
type Problem struct {
	Line  int    // 1-based; 0: unknown
	Field string // path of the field, such as share.blue; empty: the document
	Err   error
}

// Error returns the message with line and field.
func (p *Problem) Error() string { return p.Message().String() }

// Message returns the text of the error in the form that the panel translates.
func (p *Problem) Message() message.Message {
	text := message.OfError(p.Err)
	if p.Field != "" {
		text = message.About.New(p.Field, text)
	}
	if p.Line > 0 {
		text = message.AboutLine.New(p.Line, text)
	}
	return text
}

// Unwrap returns the cause.
func (p *Problem) Unwrap() error { return p.Err }

// maxProblems is the maximum number of problems that are reported for one document.
const maxProblems = 10

var errNoValue = message.DeclareError("document.no-value", "missing value: write each entry as KEY: VALUE, and do not use commas inside numbers")

var errMultipleDocuments = message.DeclareError("document.several", "found more than one YAML document: remove the --- separator")

// Read decodes a document into a pointer and returns its tree. If the text is not exactly one
// YAML document, Read returns no tree and one problem.
func Read(text string, into any, mode Mode) (root *yaml.Node, problems []*Problem) {
	defer func() {
		if p := recover(); p != nil { // unusual input can make the YAML reader panic
			root, problems = nil, []*Problem{{Err: fmt.Errorf("%v", p)}}
		}
	}()
	root, problem := ParseTree(text)
	if problem != nil {
		return nil, []*Problem{problem}
	}
	w := validator{mode: mode, checkedNodes: map[nodeTypePair]bool{}}
	w.checkNode(root, reflect.TypeOf(into).Elem(), fieldPosition{})
	if len(w.problems) > 0 {
		return root, w.problems
	}
	if err := w.decodeInChunks(root, into); err != nil {
		return root, []*Problem{{Err: err}}
	}
	return root, nil
}

// Limits of a document.
const (
	MaxSize  = 256 << 10 // bytes
	maxDepth = 64        // levels of mappings and lists
)

// ParseTree parses one YAML document without checking it against a type. It refuses a text that is larger
// than [MaxSize] before it parses it.
func ParseTree(text string) (root *yaml.Node, problem *Problem) {
	if len(text) > MaxSize {
		return nil, &Problem{Err: textDocumentTooLarge.NewError(value.Size(int64(len(text))), value.Size(MaxSize))}
	}
	defer func() {
		if p := recover(); p != nil { // unusual input can make the YAML reader panic
			root, problem = nil, &Problem{Err: fmt.Errorf("%v", p)}
		}
	}()
	dec := yaml.NewDecoder(strings.NewReader(text))
	root = &yaml.Node{}
	if err := dec.Decode(root); err != nil {
		return nil, explainSyntaxError(text, err)
	}
	switch err := dec.Decode(&yaml.Node{}); {
	case err == nil:
		return nil, &Problem{Err: errMultipleDocuments}
	case !errors.Is(err, io.EOF):
		return nil, explainSyntaxError(text, err)
	}
	if deep := findTooDeepNode(root, maxDepth+1); deep != nil {
		return nil, &Problem{Line: deep.Line, Err: textTooDeep.NewError(maxDepth)}
	}
	return root, nil
}

// findTooDeepNode returns the first node that is more than the given number of levels below n, or nil.
func findTooDeepNode(n *yaml.Node, levels int) *yaml.Node {
	if levels < 0 {
		return n
	}
	for _, item := range n.Content {
		if deep := findTooDeepNode(item, levels-1); deep != nil {
			return deep
		}
	}
	return nil
}

// fieldPosition is the position of a value in the document.
type fieldPosition struct {
	path     string
	inputTag string // input tag of the field
}

func (p fieldPosition) withField(name, tag string) fieldPosition {
	if p.path != "" {
		name = p.path + "." + name
	}
	return fieldPosition{name, tag}
}

func (p fieldPosition) withIndex(i int) fieldPosition {
	return fieldPosition{fmt.Sprintf("%s[%d]", p.path, i), p.inputTag}
}

// nodeTypePair is a node that is checked against a type. Each anchor is checked only once per type.
type nodeTypePair struct {
	node   *yaml.Node
	goType reflect.Type
}

// validator checks the tree against the types.
type validator struct {
	mode          Mode
	checkedNodes  map[nodeTypePair]bool
	problems      []*Problem
	largeMappings []*yaml.Node // mappings with more than maxKeysPerChunk keys
}

func (w *validator) addProblem(n *yaml.Node, at fieldPosition, err error) {
	switch {
	case len(w.problems) < maxProblems:
		w.problems = append(w.problems, &Problem{Line: n.Line, Field: at.path, Err: err})
	case len(w.problems) == maxProblems:
		w.problems = append(w.problems, &Problem{Err: textTooManyErrors.NewError()})
	}
}

// checkNode checks a node. It also rewrites values that were typed by hand into the form that the
// decoder expects.
func (w *validator) checkNode(n *yaml.Node, t reflect.Type, at fieldPosition) {
	switch n.Kind {
	case yaml.DocumentNode:
		n = n.Content[0]
	case yaml.AliasNode:
		n = n.Alias
	}
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	v := nodeTypePair{n, t}
	if w.checkedNodes[v] {
		return
	}
	w.checkedNodes[v] = true
	if n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" {
		if at.inputTag == tagExplicit && t.Kind() == reflect.Map {
			w.addProblem(n, at, errEmptyMapping)
		}
		return // an empty value: the field keeps its default
	}
	shape := shapeOf(t)
	switch {
	case shape.decodesYAML:
		w.checkCustomType(n, t, at)
	case shape.decodesText || t.Kind() != reflect.Struct && t.Kind() != reflect.Map && t.Kind() != reflect.Slice:
		w.checkScalar(n, t, at)
	case t.Kind() == reflect.Struct:
		w.checkStruct(n, t, at)
	case t.Kind() == reflect.Map:
		w.checkMap(n, t, at)
	default:
		w.checkList(n, t, at)
	}
}

// checkCustomType checks a type with its own YAML decoding.
func (w *validator) checkCustomType(n *yaml.Node, t reflect.Type, at fieldPosition) {
	if n.Kind == yaml.SequenceNode && t.Kind() == reflect.Slice {
		before := len(w.problems)
		if w.checkList(n, t, at); len(w.problems) > before {
			return
		}
	}
	if w.mode.Typed && n.Kind == yaml.ScalarNode {
		n.Value = strings.TrimSpace(n.Value)
	}
	switch {
	case !shapeOf(t).isSeries:
	case n.Kind != yaml.ScalarNode:
		t = reflect.SliceOf(t.Elem()) // the error then says that a list is expected
	case n.ShortTag() == "!!binary" || n.Decode(new(any)) != nil:
		setScalar(n, "!!str", n.Value) // the text counts, whatever its tag says
	}
	if err := n.Decode(reflect.New(t).Interface()); err != nil {
		w.addProblem(n, at, err)
	}
}

// checkList checks a list. In typed mode, a single value without brackets is a list with one item.
func (w *validator) checkList(n *yaml.Node, t reflect.Type, at fieldPosition) {
	if w.mode.Typed && n.Kind == yaml.ScalarNode && !strings.ContainsAny(n.Value, ",，、") {
		item := *n
		item.Anchor = ""
		*n = yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq", Line: n.Line, Column: n.Column, Anchor: n.Anchor, Content: []*yaml.Node{&item}}
	}
	if n.Kind != yaml.SequenceNode {
		w.addProblem(n, at, newWrongKindError(n, textWantList.New(suggestListSyntax(n))))
		return
	}
	for i, item := range n.Content {
		w.checkNode(item, t.Elem(), at.withIndex(i))
	}
}

// checkMap checks a mapping with arbitrary names as keys.
func (w *validator) checkMap(n *yaml.Node, t reflect.Type, at fieldPosition) {
	if n.Kind != yaml.MappingNode {
		w.addProblem(n, at, newWrongKindError(n, textWantMapping.New()))
		return
	}
	if !w.checkUniqueKeys(n, at) {
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if isMergeKey(key) {
			w.checkNode(n.Content[i+1], t, at)
			continue
		}
		if lacksSpaceAfterColon(key, n.Content[i+1]) {
			w.addProblem(key, at.withField(key.Value, ""), newMissingSpaceError(key.Value))
			continue
		}
		if w.mode.Strict && isKeyWithoutValue(n, i) {
			w.addProblem(key, at.withField(key.Value, ""), errNoValue)
			continue
		}
		w.checkNode(n.Content[i+1], t.Elem(), at.withField(key.Value, at.inputTag))
	}
}

// checkUniqueKeys rejects duplicate keys.
func (w *validator) checkUniqueKeys(n *yaml.Node, at fieldPosition) bool {
	lines := map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if first, twice := lines[key.Value]; twice && key.Kind == yaml.ScalarNode && !isMergeKey(key) {
			w.addProblem(key, at.withField(key.Value, ""), textDuplicateKey.NewError(first))
			return false
		}
		lines[key.Value] = key.Line
	}
	if _, hasMerge := lines["<<"]; len(lines) > maxKeysPerChunk && !hasMerge {
		w.largeMappings = append(w.largeMappings, n)
	}
	return true
}

func isMergeKey(key *yaml.Node) bool { return key.Value == "<<" && key.ShortTag() == "!!merge" }
