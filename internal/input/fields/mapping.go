package fields

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// complete is the input tag of a mapping that must contain all of its keys.
const complete = "complete"

// fields checks a mapping with the fields of a struct as keys.
func (w *walk) fields(n *yaml.Node, t reflect.Type, at place) {
	known := fieldsOf(t)
	names := make([]string, len(known))
	for i, f := range known {
		names[i] = f.name
	}
	if n.Kind == yaml.SequenceNode && isMergeList(n) {
		for _, item := range n.Content {
			w.value(item, t, at)
		}
		return
	}
	if n.Kind != yaml.MappingNode {
		w.refuse(n, at, misfit(n, "a mapping with "+value.Or(names...)))
		return
	}
	if !w.unique(n, at) {
		return
	}
	given, merged, strange := map[string]bool{}, false, -1
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, v := n.Content[i], n.Content[i+1]
		if isMerge(key) {
			merged = true
			w.value(v, t, place{path: at.path})
			continue
		}
		f := slices.IndexFunc(known, func(f field) bool { return f.name == key.Value })
		if f < 0 {
			if strange = i; w.mode.Strict || isGlued(key, v) {
				w.refuse(key, at.field(key.Value, ""), unknown(n, i, names))
			}
			continue
		}
		given[key.Value] = v.ShortTag() != "!!null"
		w.value(v, known[f].kind, at.field(key.Value, known[f].input))
	}
	if at.tag != complete || merged {
		return
	}
	for _, name := range names {
		switch {
		case given[name] || len(w.problems) > 0:
		case strange >= 0:
			w.refuse(n.Content[strange], at.field(n.Content[strange].Value, ""), unknown(n, strange, names))
		default:
			w.refuse(n, at, fmt.Errorf("%s is missing: want both %s", name, strings.Join(names, " and ")))
		}
	}
}

// isMergeList reports whether n is a list of aliases, which is valid as the value of a merge key.
func isMergeList(n *yaml.Node) bool {
	return len(n.Content) > 0 && !slices.ContainsFunc(n.Content, func(item *yaml.Node) bool { return item.Kind != yaml.AliasNode })
}

type field struct {
	name  string
	input string
	kind  reflect.Type
}

func fieldsOf(t reflect.Type) []field {
	var all []field
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch {
		case name == "-" || !f.IsExported():
			continue
		case name == "":
			name = strings.ToLower(f.Name)
		}
		all = append(all, field{name, f.Tag.Get("input"), f.Type})
	}
	return all
}

// errUnknown begins the error for a field that the Go type does not have.
var errUnknown = errors.New("unknown field")

// unknown returns the error for the key at index i, which is not a field. If possible, it names
// the probable mistake.
func unknown(n *yaml.Node, i int, names []string) error {
	key, v := n.Content[i], n.Content[i+1]
	switch {
	case isGlued(key, v):
		return glued(key.Value)
	case isBare(n, i) && i >= 2:
		item := n.Content[i-1]
		if item.Kind == yaml.SequenceNode && len(item.Content) == 1 { // the value was changed to a list with one item
			item = item.Content[0]
		}
		if item.Kind == yaml.ScalarNode {
			return fmt.Errorf("%w: a list has brackets: %s: [%s, %s]", errUnknown, n.Content[i-2].Value, item.Value, key.Value)
		}
	}
	return fmt.Errorf("%w: want %s%s", errUnknown, value.Or(names...), value.Meant(key.Value, names...))
}

// isGlued reports whether the space between a key and its value is missing, as in {blue: 1,
// green:99}. YAML then reads both as one key.
func isGlued(key, v *yaml.Node) bool {
	_, after, found := strings.Cut(key.Value, ":")
	return found && after != "" && key.Style == 0 && v.ShortTag() == "!!null" && v.Value == ""
}

// isBare reports whether the key at index i of a mapping in braces has neither a colon nor a
// value, like the 5 in {steps: 2, 5}.
func isBare(n *yaml.Node, i int) bool {
	v := n.Content[i+1]
	return n.Style&yaml.FlowStyle != 0 && v.Kind == yaml.ScalarNode && v.ShortTag() == "!!null" && v.Value == ""
}

func glued(key string) error {
	name, after, _ := strings.Cut(key, ":")
	return fmt.Errorf("a blank is missing after the colon: write %s: %s", name, after)
}

// misfit returns the error for a node of the wrong kind.
func misfit(n *yaml.Node, want string) error {
	switch n.Kind {
	case yaml.MappingNode:
		return errors.New("is a mapping: want " + want)
	case yaml.SequenceNode:
		return errors.New("is a list: want " + want)
	}
	return &value.Error{Value: n.Value, Cause: "does not fit", Want: want}
}

// listOf returns the list that a scalar was probably meant to be.
func listOf(n *yaml.Node) string {
	if n.Kind != yaml.ScalarNode {
		return "[a, b]"
	}
	return "[" + strings.Join(value.List(n.Value), ", ") + "]"
}

// Fit returns the number of keys in a mapping that are fields of a struct.
func Fit(n *yaml.Node, t reflect.Type) (fit int) {
	if n.Kind != yaml.MappingNode {
		return 0
	}
	known := fieldsOf(t)
	for i := 0; i < len(n.Content); i += 2 {
		if slices.ContainsFunc(known, func(f field) bool { return f.name == n.Content[i].Value }) {
			fit++
		}
	}
	return fit
}
