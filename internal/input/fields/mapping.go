package fields

import (
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// tagComplete is the input tag of a mapping that must contain all of its keys.
const tagComplete = "complete"

// tagExplicit is the input tag of a mapping whose absence means something else than an empty mapping.
const tagExplicit = "explicit"

var errEmptyMapping = message.DeclareError("document.no-entry", "has no entry: add one, or write {} if that is intended")

// checkStruct checks a mapping with the fields of a struct as keys.
func (w *validator) checkStruct(n *yaml.Node, t reflect.Type, at fieldPosition) {
	shape := shapeOf(t)
	known, names := shape.fields, shape.fieldNames
	if n.Kind == yaml.SequenceNode && isMergeList(n) {
		for _, item := range n.Content {
			w.checkNode(item, t, at)
		}
		return
	}
	if n.Kind != yaml.MappingNode {
		w.addProblem(n, at, newWrongKindError(n, withAlternatives(textWantField, textWantFields, names)))
		return
	}
	if !w.checkUniqueKeys(n, at) {
		return
	}
	given, merged, strange := map[string]bool{}, false, -1
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, v := n.Content[i], n.Content[i+1]
		if isMergeKey(key) {
			merged = true
			w.checkNode(v, t, fieldPosition{path: at.path})
			continue
		}
		f := slices.Index(names, key.Value)
		if f < 0 {
			if strange = i; w.mode.Strict || lacksSpaceAfterColon(key, v) {
				w.addProblem(key, at.withField(key.Value, ""), newUnknownFieldError(n, i, names))
			}
			continue
		}
		given[key.Value] = v.ShortTag() != "!!null"
		w.checkNode(v, known[f].goType, at.withField(key.Value, known[f].inputTag))
	}
	if at.inputTag != tagComplete || merged {
		return
	}
	for _, name := range names {
		switch {
		case given[name] || len(w.problems) > 0:
		case strange >= 0:
			w.addProblem(n.Content[strange], at.withField(n.Content[strange].Value, ""), newUnknownFieldError(n, strange, names))
		default:
			w.addProblem(n, at, textHalfPair.NewError(name, strings.Join(names[:len(names)-1], " and "), names[len(names)-1]))
		}
	}
}

// isMergeList reports whether n is a list of aliases, which is valid as the value of a merge key.
func isMergeList(n *yaml.Node) bool {
	return len(n.Content) > 0 && !slices.ContainsFunc(n.Content, func(item *yaml.Node) bool { return item.Kind != yaml.AliasNode })
}

// newUnknownFieldError returns the error for the key at index i, which is not a field. If possible, it names
// the probable mistake.
func newUnknownFieldError(n *yaml.Node, i int, names []string) error {
	key, v := n.Content[i], n.Content[i+1]
	switch {
	case lacksSpaceAfterColon(key, v):
		return newMissingSpaceError(key.Value)
	case isKeyWithoutValue(n, i) && i >= 2:
		item := n.Content[i-1]
		if item.Kind == yaml.SequenceNode && len(item.Content) == 1 { // the value was changed to a list with one item
			item = item.Content[0]
		}
		if item.Kind == yaml.ScalarNode {
			return textListWithoutBrackets.NewError(n.Content[i-2].Value, item.Value, key.Value)
		}
	}
	want := withAlternatives(textUnknownOnlyField, textUnknownField, names)
	return message.Error(message.Concat(want, value.Meant(key.Value, names...)), nil)
}

// withAlternatives returns a message that lists names. The format several takes the last name separately.
func withAlternatives(one, several message.Format, names []string) message.Message {
	if n := len(names); n > 1 {
		return several.New(strings.Join(names[:n-1], ", "), names[n-1])
	}
	return one.New(strings.Join(names, ""))
}

// lacksSpaceAfterColon reports whether the space between a key and its value is missing, as in {blue: 1,
// green:99}. YAML then reads both as one key.
func lacksSpaceAfterColon(key, v *yaml.Node) bool {
	_, after, found := strings.Cut(key.Value, ":")
	return found && after != "" && key.Style == 0 && v.ShortTag() == "!!null" && v.Value == ""
}

// isKeyWithoutValue reports whether the key at index i of a mapping in braces has neither a colon nor a
// value, like the 5 in {steps: 2, 5}.
func isKeyWithoutValue(n *yaml.Node, i int) bool {
	v := n.Content[i+1]
	return n.Style&yaml.FlowStyle != 0 && v.Kind == yaml.ScalarNode && v.ShortTag() == "!!null" && v.Value == ""
}

func newMissingSpaceError(key string) error {
	name, after, _ := strings.Cut(key, ":")
	return textNoSpace.NewError(name, after)
}

// newWrongKindError returns the error for a node of the wrong kind.
func newWrongKindError(n *yaml.Node, want message.Message) error {
	switch n.Kind {
	case yaml.MappingNode:
		return textGotMapping.NewError(want)
	case yaml.SequenceNode:
		return textGotList.NewError(want)
	}
	return textWrongType.NewError(value.Shorten(n.Value), want)
}

// suggestListSyntax returns the list that a scalar was probably meant to be.
func suggestListSyntax(n *yaml.Node) string {
	if n.Kind != yaml.ScalarNode {
		return "[a, b]"
	}
	return "[" + strings.Join(value.List(n.Value), ", ") + "]"
}

// CountKnownFields returns the number of keys in a mapping that are fields of a struct.
func CountKnownFields(n *yaml.Node, t reflect.Type) (fit int) {
	if n.Kind != yaml.MappingNode {
		return 0
	}
	names := shapeOf(t).fieldNames
	for i := 0; i < len(n.Content); i += 2 {
		if slices.Contains(names, n.Content[i].Value) {
			fit++
		}
	}
	return fit
}
