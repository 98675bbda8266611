package unknown

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// withFields encodes a value together with the unknown fields of the document that it was read from.
type withFields struct {
	value    any
	document *document
}

// MarshalYAML implements yaml.Marshaler.
func (w withFields) MarshalYAML() (any, error) {
	d, next := w.document, &yaml.Node{}
	if err := next.Encode(w.value); err != nil {
		return nil, err
	}
	changed := slices.Concat(d.changed, changedPaths(d.known, next, d.goType, ""))
	slices.Sort(changed)
	kept := mergeStruct(d.whole, d.known, next, d.goType, "")
	if len(kept) == 0 {
		return next, nil
	}
	noted := &yaml.Node{}
	err := noted.Encode(note{kept, slices.Compact(changed)})
	noted.Style = yaml.FlowStyle
	next.Content = append(next.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: noteKey}, noted)
	return next, err
}

// changedPaths returns the fields that differ between two encodings of a struct. It names a list or a map as a whole.
func changedPaths(before, after *yaml.Node, t reflect.Type, prefix string) (paths []string) {
	for name, f := range fieldsOf(t) {
		was, is, inner := valueOf(before, name), valueOf(after, name), storedType(f.Type)
		switch {
		case fingerprint(was) == fingerprint(is):
		case isMapping(was) && isMapping(is) && inner.Kind() == reflect.Struct && fieldsOf(inner) != nil:
			paths = append(paths, changedPaths(was, is, inner, prefix+name+".")...)
		default:
			paths = append(paths, prefix+name)
		}
	}
	return paths
}

// mergeStruct adds the unknown fields of a stored struct to its next encoding, and returns their paths. known is the
// stored struct without them; it is nil if that is empty.
func mergeStruct(stored, known, next *yaml.Node, t reflect.Type, prefix string) (kept []string) {
	for pair := range slices.Chunk(stored.Content, 2) {
		key, value := pair[0], pair[1]
		f, isKnown := fieldsOf(t)[key.Value]
		switch {
		case !isName(key, prefix == ""):
		case !isKnown:
			if copied := copyNode(value); copied != nil {
				next.Content = append(next.Content, copyNode(key), copied)
				kept = append(kept, prefix+key.Value)
			}
		case !hasUnknown(value, f.Type, false):
		case storedType(f.Type).Kind() != reflect.Struct:
			keepEntries(value, valueOf(known, key.Value), valueOf(next, key.Value), storedType(f.Type).Elem())
		default:
			inner := valueOf(next, key.Value)
			if inner == nil && f.Type.Kind() != reflect.Pointer { // an empty struct is left out, and a nil pointer has ended
				inner = &yaml.Node{Kind: yaml.MappingNode, Style: value.Style}
				next.Content = append(next.Content, copyNode(key), inner)
			}
			if isMapping(inner) {
				kept = append(kept, mergeStruct(value, valueOf(known, key.Value), inner, storedType(f.Type), prefix+key.Value+".")...)
			}
		}
	}
	return kept
}

// keepEntries puts the stored entries of a list or a map in place of those that have not changed.
func keepEntries(stored, known, next *yaml.Node, entryType reflect.Type) {
	read, unchanged := maps.Collect(entriesOf(known)), map[string][]*yaml.Node{}
	for at, entry := range entriesOf(stored) {
		if was := read[at]; was != nil && len(stored.Content) == len(known.Content) && hasUnknown(entry, entryType, false) {
			id := at.key + " " + fingerprint(was)
			unchanged[id] = append(unchanged[id], entry)
		}
	}
	for at, entry := range entriesOf(next) {
		id := at.key + " " + fingerprint(entry)
		if same := unchanged[id]; len(same) > 0 {
			*entry, unchanged[id] = *cmp.Or(copyNode(same[0]), entry), same[1:]
		}
	}
}

// place is the key of an entry in a map, or its index in a list.
type place struct {
	key   string
	index int
}

// entriesOf returns the entries of a list or a map, in their order. The node may be nil.
func entriesOf(n *yaml.Node) iter.Seq2[place, *yaml.Node] {
	return func(yield func(place, *yaml.Node) bool) {
		for i := 0; n != nil && i < len(n.Content); i++ {
			at := place{index: i}
			if isMapping(n) {
				at, i = place{key: n.Content[i].Value}, i+1
			}
			if !yield(at, n.Content[i]) {
				return
			}
		}
	}
}

func isMapping(n *yaml.Node) bool { return n != nil && n.Kind == yaml.MappingNode }

// fingerprint returns a text that is equal for two encodings of the same value. The node may be nil.
func fingerprint(n *yaml.Node) string {
	var text strings.Builder
	var write func(n *yaml.Node)
	write = func(n *yaml.Node) {
		fmt.Fprintf(&text, "%d%q%d", n.Kind, n.Value, len(n.Content))
		for _, child := range n.Content {
			write(child)
		}
	}
	if n != nil {
		write(n)
	}
	return text.String()
}

// copyNode returns a deep copy without comments and anchors. It returns nil if the node has an alias, which no program
// writes, and which could make the copy huge.
func copyNode(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return nil
	}
	copied := &yaml.Node{Kind: n.Kind, Style: n.Style, Tag: n.Tag, Value: n.Value}
	if n.Kind == yaml.ScalarNode && n.Value == "" && n.ShortTag() == "!!null" { // inside braces, it would be written as ''
		copied.Value = "null"
	}
	for _, child := range n.Content {
		if child = copyNode(child); child == nil {
			return nil
		}
		copied.Content = append(copied.Content, child)
	}
	return copied
}
