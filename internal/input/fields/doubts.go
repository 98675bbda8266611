package fields

import (
	"fmt"
	"strings"

	"gopkg.in/yaml.v3"
)

// maxDoubts is the maximum number of doubts that are reported for one document.
const maxDoubts = 5

// Doubts returns parts of a document that are valid but probably a mistake: list items that
// contain a full-width comma from a Chinese keyboard, which is not a separator in YAML.
func Doubts(text string) (found []*Problem) {
	root, problem := Tree(text)
	if problem != nil {
		return nil // the reader of the document reports it
	}
	var visit func(n *yaml.Node)
	visit = func(n *yaml.Node) {
		for _, item := range n.Content {
			if n.Kind == yaml.SequenceNode && item.Kind == yaml.ScalarNode && item.Style == 0 && strings.ContainsAny(item.Value, "，、") && len(found) < maxDoubts {
				parts := strings.FieldsFunc(item.Value, func(r rune) bool { return r == '，' || r == '、' })
				found = append(found, &Problem{Line: item.Line, Err: fmt.Errorf(
					"%q is one value: the comma is full-width; for %d values write %s, else put it in quotes", item.Value, len(parts), strings.Join(parts, ", "))})
			}
			visit(item)
		}
	}
	visit(root)
	return found
}
