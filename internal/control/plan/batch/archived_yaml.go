package batch

import "gopkg.in/yaml.v3"

// UnmarshalYAML reads a list, or a text for [Sizes.UnmarshalText]. It is for programs that decode with the archived
// library gopkg.in/yaml.v3. Its successor go.yaml.in/yaml/v3 reads both forms without this method.
func (s *Sizes) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		return s.UnmarshalText([]byte(n.Value))
	}
	return n.Decode((*[]Size)(s))
}
