package fields

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"gopkg.in/yaml.v3"
)

// maxDoubts is the maximum number of doubts that are reported for one document.
const maxDoubts = 5

// Doubts returns parts of a document that are valid but probably a mistake. They are not errors,
// because stored plans may contain them.
func Doubts(text string) (found []*Problem) {
	root, problem := Tree(text)
	if problem != nil {
		return nil // the reader of the document reports it
	}
	var visit func(n *yaml.Node)
	visit = func(n *yaml.Node) {
		for _, item := range n.Content {
			if err := doubtOf(item, n.Kind == yaml.SequenceNode); err != nil && len(found) < maxDoubts {
				found = append(found, &Problem{Line: item.Line, Err: err})
			}
			visit(item)
		}
	}
	visit(root)
	return found
}

// fullWidthName matches a name with full-width letters or digits, but no Chinese text.
var fullWidthName = regexp.MustCompile(`^[!-~]*[０-９Ａ-Ｚａ-ｚ][!-~！-～]*$`)

// doubtOf returns the probable mistake in a value without quotes, or nil.
func doubtOf(n *yaml.Node, isListItem bool) error {
	switch {
	case n.Kind != yaml.ScalarNode || n.Style != 0:
	case isListItem && n.ShortTag() == "!!null":
		return errors.New("an empty list item is ignored: give it a value or remove it")
	case isListItem && strings.ContainsAny(n.Value, "，、"):
		parts := strings.FieldsFunc(n.Value, func(r rune) bool { return r == '，' || r == '、' })
		return fmt.Errorf("%q is one value: the comma is full-width; for %d values write %s, else put it in quotes", n.Value, len(parts), strings.Join(parts, ", "))
	case fullWidthName.MatchString(n.Value):
		return fmt.Errorf("%q has full-width letters or digits: type ordinary ones, or put it in quotes", n.Value)
	}
	return nil
}
