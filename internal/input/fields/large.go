package fields

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// maxKeysPerChunk is the number of keys of a mapping that the YAML reader gets at once.
const maxKeysPerChunk = 64

// decodeInChunks decodes a tree. The YAML reader compares all pairs of keys in a mapping, which takes
// quadratic time. The keys of the large mappings are known to be unique, so the reader gets each of
// them as a merge of small mappings. The tree is unchanged afterwards.
func (w *validator) decodeInChunks(root *yaml.Node, into any) error {
	for _, n := range w.largeMappings {
		parts := &yaml.Node{Kind: yaml.SequenceNode}
		for entries := range slices.Chunk(n.Content, 2*maxKeysPerChunk) {
			parts.Content = append(parts.Content, &yaml.Node{Kind: yaml.MappingNode, Content: entries})
		}
		whole := n.Content
		defer func() { n.Content = whole }()
		n.Content = []*yaml.Node{{Kind: yaml.ScalarNode, Tag: "!!merge", Value: "<<"}, parts}
	}
	return root.Decode(into)
}
