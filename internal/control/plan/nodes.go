package plan

import (
	"cmp"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// This file edits the syntax tree of a plan.

func scalar(v any) *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(v)} }

// fieldOf returns the value at a path. It adds the keys that are missing, and turns an empty value into a mapping.
func fieldOf(n *yaml.Node, path ...string) *yaml.Node {
	for _, name := range path {
		if n.Kind != yaml.MappingNode {
			*n = yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
		}
		if indexOfKey(n, name) < 0 {
			n.Content = append(n.Content, scalar(name), scalar("null"))
		}
		n = n.Content[indexOfKey(n, name)+1]
	}
	return n
}

func indexOfKey(mapping *yaml.Node, name string) int {
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == name {
			return i
		}
	}
	return -1
}

func removeKey(mapping *yaml.Node, name string) {
	if i := indexOfKey(mapping, name); i >= 0 {
		mapping.Content = slices.Delete(mapping.Content, i, i+2)
	}
}

// inherit copies the fields that a stage lacks from its plan.
func inherit(stage, root *yaml.Node, names ...string) {
	for _, name := range names {
		if own, i := fieldOf(stage, name), indexOfKey(root, name); own.Kind != yaml.MappingNode && i >= 0 {
			*own = *withoutAliases(root.Content[i+1])
		}
	}
}

// withoutAliases returns a copy of a tree in which each alias and each merge key is replaced by its content, so that
// an edit changes only one place.
func withoutAliases(n *yaml.Node) *yaml.Node {
	n = cmp.Or(n.Alias, n)
	copied := *n
	copied.Anchor, copied.Content = "", nil
	if n.Kind == yaml.ScalarNode && n.Value == "" && n.ShortTag() == "!!null" { // inside braces, it would be written as ''
		copied.Value = "null"
	}
	var merged []*yaml.Node
	for i := 0; i < len(n.Content); i++ {
		child := withoutAliases(n.Content[i])
		if isMergeKey := n.Kind == yaml.MappingNode && i%2 == 0 && child.ShortTag() == "!!merge"; !isMergeKey {
			copied.Content = append(copied.Content, child)
			continue
		}
		i++
		if merged = []*yaml.Node{withoutAliases(n.Content[i])}; merged[0].Kind == yaml.SequenceNode {
			merged = merged[0].Content
		}
	}
	for _, source := range merged {
		for pair := range slices.Chunk(source.Content, 2) {
			if indexOfKey(&copied, pair[0].Value) < 0 {
				copied.Content = append(copied.Content, pair...)
			}
		}
	}
	return &copied
}
