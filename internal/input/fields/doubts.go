package fields

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// maxWarnings is the maximum number of doubts that are reported for one document.
const maxWarnings = 5

// Doubts returns parts of a document that are valid but probably a mistake. They are not errors,
// because stored plans may contain them.
func Doubts(text string) (found []*Problem) {
	root, problem := ParseTree(text)
	if problem != nil {
		return nil // the reader of the document reports it
	}
	var visit func(n *yaml.Node)
	visit = func(n *yaml.Node) {
		for _, item := range n.Content {
			if err := detectLikelyMistake(item, n.Kind == yaml.SequenceNode); err != nil && len(found) < maxWarnings {
				found = append(found, &Problem{Line: item.Line, Err: err})
			}
			visit(item)
		}
	}
	visit(root)
	return found
}

// fullWidthNamePattern matches a name with full-width letters or digits, but no Chinese text.
var fullWidthNamePattern = regexp.MustCompile(`^[!-~]*[０-９Ａ-Ｚａ-ｚ][!-~！-～]*$`)

// detectLikelyMistake returns the probable mistake in a value without quotes, or nil.
func detectLikelyMistake(n *yaml.Node, isListItem bool) error {
	switch {
	case n.Kind != yaml.ScalarNode || n.Style != 0:
	case isListItem && n.ShortTag() == "!!null":
		return textEmptyItem.NewError()
	case isListItem && strings.ContainsAny(n.Value, "，、"):
		parts := strings.FieldsFunc(n.Value, func(r rune) bool { return r == '，' || r == '、' })
		return textFullWidthComma.NewError(n.Value, len(parts), strings.Join(parts, ", "))
	case fullWidthNamePattern.MatchString(n.Value):
		return textFullWidthName.NewError(n.Value)
	}
	return nil
}
