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

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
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
func (p *Problem) Error() string {
	text := p.Err.Error()
	if p.Field != "" {
		text = p.Field + ": " + text
	}
	if p.Line > 0 {
		text = fmt.Sprintf("line %d: %s", p.Line, text)
	}
	return text
}

// Unwrap returns the cause.
func (p *Problem) Unwrap() error { return p.Err }

// maxProblems is the maximum number of problems that are reported for one document.
const maxProblems = 10

var errNoValue = errors.New("has no value: want name: value, and no comma inside a number")

var errSeveral = errors.New("has more than one YAML document: want one, without a line --- in the middle")

// Read decodes a document into a pointer and returns its tree. If the text is not exactly one
// YAML document, Read returns no tree and one problem.
func Read(text string, into any, mode Mode) (root *yaml.Node, problems []*Problem) {
	defer func() {
		if p := recover(); p != nil { // unusual input can make the YAML reader panic
			root, problems = nil, []*Problem{{Err: fmt.Errorf("%v", p)}}
		}
	}()
	root, problem := Tree(text)
	if problem != nil {
		return nil, []*Problem{problem}
	}
	w := walk{mode: mode, seen: map[visit]bool{}}
	w.value(root, reflect.TypeOf(into).Elem(), place{})
	if len(w.problems) > 0 {
		return root, w.problems
	}
	if err := decodeInParts(root, into, w.large); err != nil {
		return root, []*Problem{{Err: err}}
	}
	return root, nil
}

// Limits of a document.
const (
	MaxSize  = 256 << 10 // bytes
	maxDepth = 64        // levels of mappings and lists
)

// Tree parses one YAML document without checking it against a type. It refuses a text that is larger
// than [MaxSize] before it parses it.
func Tree(text string) (root *yaml.Node, problem *Problem) {
	if len(text) > MaxSize {
		return nil, &Problem{Err: fmt.Errorf("the document has %s, more than the limit of %s", value.Size(int64(len(text))), value.Size(MaxSize))}
	}
	defer func() {
		if p := recover(); p != nil { // unusual input can make the YAML reader panic
			root, problem = nil, &Problem{Err: fmt.Errorf("%v", p)}
		}
	}()
	dec := yaml.NewDecoder(strings.NewReader(text))
	root = &yaml.Node{}
	if err := dec.Decode(root); err != nil {
		return nil, syntax(text, err)
	}
	switch err := dec.Decode(&yaml.Node{}); {
	case err == nil:
		return nil, &Problem{Err: errSeveral}
	case !errors.Is(err, io.EOF):
		return nil, syntax(text, err)
	}
	if deep := nodeBelow(root, maxDepth+1); deep != nil {
		return nil, &Problem{Line: deep.Line, Err: fmt.Errorf("nested deeper than the limit of %d levels", maxDepth)}
	}
	return root, nil
}

// nodeBelow returns the first node that is more than the given number of levels below n, or nil.
func nodeBelow(n *yaml.Node, levels int) *yaml.Node {
	if levels < 0 {
		return n
	}
	for _, item := range n.Content {
		if deep := nodeBelow(item, levels-1); deep != nil {
			return deep
		}
	}
	return nil
}

// place is the position of a value in the document.
type place struct {
	path string
	tag  string // input tag of the field
}

func (p place) field(name, tag string) place {
	if p.path != "" {
		name = p.path + "." + name
	}
	return place{name, tag}
}

func (p place) item(i int) place { return place{fmt.Sprintf("%s[%d]", p.path, i), p.tag} }

// visit is a node that is checked against a type. Each anchor is checked only once per type.
type visit struct {
	node *yaml.Node
	kind reflect.Type
}

// walk checks the tree against the types.
type walk struct {
	mode     Mode
	seen     map[visit]bool
	problems []*Problem
	large    []*yaml.Node // mappings with more than maxKeys keys
}

func (w *walk) refuse(n *yaml.Node, at place, err error) {
	switch {
	case len(w.problems) < maxProblems:
		w.problems = append(w.problems, &Problem{Line: n.Line, Field: at.path, Err: err})
	case len(w.problems) == maxProblems:
		w.problems = append(w.problems, &Problem{Err: errors.New("and more")})
	}
}

var (
	textType = reflect.TypeFor[interface{ UnmarshalText([]byte) error }]()
	yamlType = reflect.TypeFor[yaml.Unmarshaler]()
)

// value checks a node. It also rewrites values that were typed by hand into the form that the
// decoder expects.
func (w *walk) value(n *yaml.Node, t reflect.Type, at place) {
	switch n.Kind {
	case yaml.DocumentNode:
		n = n.Content[0]
	case yaml.AliasNode:
		n = n.Alias
	}
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	v := visit{n, t}
	if w.seen[v] {
		return
	}
	w.seen[v] = true
	if n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" {
		return // an empty value: the field keeps its default
	}
	pointer := reflect.PointerTo(t)
	switch {
	case pointer.Implements(yamlType):
		w.custom(n, t, at)
	case pointer.Implements(textType) || t.Kind() != reflect.Struct && t.Kind() != reflect.Map && t.Kind() != reflect.Slice:
		w.scalar(n, t, at)
	case t.Kind() == reflect.Struct:
		w.fields(n, t, at)
	case t.Kind() == reflect.Map:
		w.entries(n, t, at)
	default:
		w.items(n, t, at)
	}
}

// custom checks a type with its own YAML decoding.
func (w *walk) custom(n *yaml.Node, t reflect.Type, at place) {
	if n.Kind == yaml.SequenceNode && t.Kind() == reflect.Slice {
		before := len(w.problems)
		if w.items(n, t, at); len(w.problems) > before {
			return
		}
	}
	if w.mode.Typed && n.Kind == yaml.ScalarNode {
		n.Value = strings.TrimSpace(n.Value)
	}
	if err := n.Decode(reflect.New(t).Interface()); err != nil {
		w.refuse(n, at, err)
	}
}

// items checks a list. In typed mode, a single value without brackets is a list with one item.
func (w *walk) items(n *yaml.Node, t reflect.Type, at place) {
	if w.mode.Typed && n.Kind == yaml.ScalarNode && !strings.ContainsAny(n.Value, ",，、") {
		item := *n
		item.Anchor = ""
		*n = yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq", Line: n.Line, Column: n.Column, Anchor: n.Anchor, Content: []*yaml.Node{&item}}
	}
	if n.Kind != yaml.SequenceNode {
		w.refuse(n, at, misfit(n, "a list, such as "+listOf(n)))
		return
	}
	for i, item := range n.Content {
		w.value(item, t.Elem(), at.item(i))
	}
}

// entries checks a mapping with arbitrary names as keys.
func (w *walk) entries(n *yaml.Node, t reflect.Type, at place) {
	if n.Kind != yaml.MappingNode {
		w.refuse(n, at, misfit(n, "a mapping, such as {name: value}"))
		return
	}
	if !w.unique(n, at) {
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if isMerge(key) {
			w.value(n.Content[i+1], t, at)
			continue
		}
		if isGlued(key, n.Content[i+1]) {
			w.refuse(key, at.field(key.Value, ""), glued(key.Value))
			continue
		}
		if w.mode.Strict && isBare(n, i) {
			w.refuse(key, at.field(key.Value, ""), errNoValue)
			continue
		}
		w.value(n.Content[i+1], t.Elem(), at.field(key.Value, at.tag))
	}
}

// unique rejects duplicate keys.
func (w *walk) unique(n *yaml.Node, at place) bool {
	lines := map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if first, twice := lines[key.Value]; twice && key.Kind == yaml.ScalarNode && !isMerge(key) {
			w.refuse(key, at.field(key.Value, ""), fmt.Errorf("stands twice, first on line %d: remove one of them", first))
			return false
		}
		lines[key.Value] = key.Line
	}
	if _, hasMerge := lines["<<"]; len(lines) > maxKeys && !hasMerge {
		w.large = append(w.large, n)
	}
	return true
}

func isMerge(key *yaml.Node) bool { return key.Value == "<<" && key.ShortTag() == "!!merge" }
