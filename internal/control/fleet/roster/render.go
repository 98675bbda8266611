package roster

import (
	"strconv"
	"time"

	"go.yaml.in/yaml/v3"
)

// MarshalYAML writes a process on one line. It builds the node itself, because a roster may have
// thousands of processes and [yaml.Node.Encode] writes and parses the text of each.
func (p Process) MarshalYAML() (any, error) {
	n := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	add := func(field, tag, value string) {
		n.Content = append(n.Content,
			&yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: field},
			&yaml.Node{Kind: yaml.ScalarNode, Tag: tag, Value: value})
	}
	add("boot", "!!str", p.Boot)
	if p.Host != "" {
		add("host", "!!str", p.Host)
	}
	if p.PID != 0 {
		add("pid", "!!int", strconv.Itoa(p.PID))
	}
	if !p.Start.IsZero() {
		add("start", "!!timestamp", p.Start.Format(time.RFC3339Nano))
	}
	if p.Excused {
		add("excused", "!!bool", "true")
	}
	return n, nil
}
