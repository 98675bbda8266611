package unknown

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"
)

// step is one part of a path: a key, or the index in a list if the key is nil.
type step struct {
	key   *yaml.Node
	index int
}

func formatPath(path []step) string {
	var text strings.Builder
	for _, s := range path {
		if s.key == nil {
			fmt.Fprintf(&text, "[%d]", s.index)
		} else {
			text.WriteString("." + s.key.Value)
		}
	}
	return strings.TrimPrefix(text.String(), ".")
}

func hasUnknown(n *yaml.Node, t reflect.Type, isRoot bool) bool {
	return !walk(n, t, isRoot, func([]step) bool { return false })
}

// walk calls found with the path of each field that the type lacks. It returns false as soon as found does.
func walk(n *yaml.Node, t reflect.Type, isRoot bool, found func(path []step) bool) bool {
	const usualDepth = 8
	path := make([]step, 0, usualDepth)
	var visit func(n *yaml.Node, t reflect.Type) bool
	enter := func(s step, n *yaml.Node, t reflect.Type) bool {
		path = append(path, s)
		goesOn := t == nil && found(path) || t != nil && visit(n, t)
		path = path[:len(path)-1]
		return goesOn
	}
	visit = func(n *yaml.Node, t reflect.Type) bool {
		if len(n.Content) == 0 {
			return true
		}
		t = storedType(t)
		for i, child := range n.Content {
			goesOn := true
			switch {
			case n.Kind == yaml.SequenceNode && t.Kind() == reflect.Slice:
				goesOn = enter(step{index: i}, child, t.Elem())
			case n.Kind != yaml.MappingNode, i%2 == 1, !isName(child, isRoot && len(path) == 0):
			case t.Kind() == reflect.Map:
				goesOn = enter(step{key: child}, n.Content[i+1], t.Elem())
			case t.Kind() == reflect.Struct && fieldsOf(t) != nil:
				goesOn = enter(step{key: child}, n.Content[i+1], fieldsOf(t)[child.Value].Type)
			}
			if !goesOn {
				return false
			}
		}
		return true
	}
	return visit(n, t)
}

// isName reports whether a key can name a field.
func isName(key *yaml.Node, isInRoot bool) bool {
	return key.Kind == yaml.ScalarNode && key.Value != "<<" && (!isInRoot || key.Value != noteKey)
}

func rootOf(tree *yaml.Node) *yaml.Node {
	if tree.Kind == yaml.DocumentNode && len(tree.Content) > 0 {
		return tree.Content[0]
	}
	return tree
}

// valueOf returns the value of a key. It returns nil if the node is nil, is no mapping, or lacks the key.
func valueOf(mapping *yaml.Node, key string) *yaml.Node {
	if mapping != nil && mapping.Kind == yaml.MappingNode {
		for i := 0; i < len(mapping.Content); i += 2 {
			if mapping.Content[i].Value == key {
				return mapping.Content[i+1]
			}
		}
	}
	return nil
}

// The results of [storedType] and [fieldsOf], by their arguments.
var storedTypes, structFields sync.Map

// storedType returns the type whose shape a value has in a document: that behind a pointer, or behind a MarshalYAML.
func storedType(t reflect.Type) reflect.Type {
	if known, ok := storedTypes.Load(t); ok {
		return known.(reflect.Type)
	}
	stored := t
	for stored.Kind() == reflect.Pointer {
		stored = stored.Elem()
	}
	if m, ok := reflect.TypeAssert[yaml.Marshaler](reflect.New(stored)); ok {
		stored = reflect.TypeFor[any]()
		if v, _ := m.MarshalYAML(); v != nil { // an error returns nil
			stored = reflect.TypeOf(v)
		}
	}
	storedTypes.Store(t, stored)
	return stored
}

// fieldsOf returns the fields of a struct by their names in YAML, with those of its inline structs. It returns nil if an
// inline map takes all other names.
func fieldsOf(t reflect.Type) map[string]reflect.StructField {
	if known, ok := structFields.Load(t); ok {
		return known.(map[string]reflect.StructField)
	}
	all := map[string]reflect.StructField{}
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch isInline := slices.Contains(strings.Split(options, ","), "inline"); {
		case name == "-", !f.IsExported() && !f.Anonymous, all == nil:
		case isInline && f.Type.Kind() == reflect.Map:
			all = nil
		case isInline:
			for name, inner := range fieldsOf(f.Type) {
				inner.Index = slices.Concat(f.Index, inner.Index)
				all[name] = inner
			}
		default:
			all[cmp.Or(name, strings.ToLower(f.Name))] = f
		}
	}
	structFields.Store(t, all)
	return all
}
