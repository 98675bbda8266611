// Package unknown keeps the fields of a stored document that only a later version knows.
//
// A reader calls [Collect] after it has decoded a document, and a writer encodes the result of [Fields.AddTo]. Each
// unknown field then stays in its place. The writer cannot know what the field describes, so it notes what it has
// changed:
//
//	kept: {fields: [facts.cost], changed: [log, revision, since, state.status]}
//
// A version that knows such a field reads it as missing. A struct tag limits that to some changes. It applies to the
// fields of a nested struct too:
//
//	Cost int `yaml:"cost,omitempty" describes:"plan,state.at"`
//
// A field in an entry of a list or a map describes that entry. It needs no note, and stays until the entry changes.
package unknown

import (
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// noteKey is the name of the [note] at the top of a document.
const noteKey = "kept"

// note says which fields a writer has kept without knowing them, and what it has changed meanwhile.
type note struct {
	Fields  []string `yaml:"fields"`
	Changed []string `yaml:"changed,omitempty"`
}

// Fields are the fields of one document that its Go type lacks. The zero value has none. A value never changes.
type Fields struct{ document *document }

type document struct {
	goType  reflect.Type
	whole   *yaml.Node
	known   *yaml.Node // what the writer would store without a change
	changed []string   // by the earlier writers that have kept fields
}

// Collect returns the fields of a document that the struct lacks. decoded points to the struct that the tree was just
// decoded into. Collect also resets those of its fields that an earlier version has kept, and has outdated. It does not
// change the tree.
func Collect(tree *yaml.Node, decoded any) Fields {
	root, value := rootOf(tree), reflect.ValueOf(decoded).Elem()
	var earlier note
	if n := valueOf(root, noteKey); n != nil && n.Decode(&earlier) == nil {
		for _, path := range earlier.Fields {
			resetIfOutdated(value, path, earlier.Changed)
		}
	}
	known := &yaml.Node{}
	if !hasUnknown(root, value.Type(), true) || known.Encode(decoded) != nil {
		return Fields{}
	}
	return Fields{&document{value.Type(), root, known, earlier.Changed}}
}

// Unmarshal decodes a text like [yaml.Unmarshal], and returns the result of [Collect].
func Unmarshal(text string, into any) (Fields, error) {
	var tree yaml.Node
	if err := yaml.Unmarshal([]byte(text), &tree); err != nil || tree.IsZero() {
		return Fields{}, err
	}
	if err := tree.Decode(into); err != nil {
		return Fields{}, err
	}
	return Collect(&tree, into), nil
}

// Names returns the paths of the fields of a document that a type lacks, such as gates[0].lag.
func Names(tree *yaml.Node, t reflect.Type) (paths []string) {
	walk(rootOf(tree), t, true, func(path []step) bool {
		paths = append(paths, formatPath(path))
		return true
	})
	return paths
}

// Names returns the paths of the fields.
func (f Fields) Names() []string {
	if f.document == nil {
		return nil
	}
	return Names(f.document.whole, f.document.goType)
}

// AddTo returns a value that encodes as YAML like v, together with the fields. v has the type that was collected from.
func (f Fields) AddTo(v any) any {
	if f.document == nil {
		return v
	}
	return withFields{v, f.document}
}

// resetIfOutdated resets the field of a struct at a path, unless its tag shows that no change concerns it.
func resetIfOutdated(value reflect.Value, path string, changed []string) {
	described := ""
	for name := range strings.SplitSeq(path, ".") {
		if value = reflect.Indirect(value); value.Kind() != reflect.Struct {
			return
		}
		f, isKnown := fieldsOf(value.Type())[name]
		if !isKnown {
			return
		}
		if value = value.FieldByIndex(f.Index); f.Tag.Get("describes") != "" {
			described = f.Tag.Get("describes")
		}
	}
	concerns := func(change string) bool {
		return described == "" || slices.ContainsFunc(strings.Split(described, ","), func(subject string) bool {
			return strings.HasPrefix(change+".", subject+".") || strings.HasPrefix(subject+".", change+".")
		})
	}
	if slices.ContainsFunc(changed, concerns) {
		value.SetZero()
	}
}
