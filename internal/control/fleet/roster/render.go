package roster

import (
	"strconv"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
)

// RenderedForm is only for sdk.Render. It returns the roster with one line for each process, so that more processes
// fit on a page.
func (d Document) RenderedForm(fields.Renderer) any {
	processes := make(map[string][]oneLineProcess, len(d.Processes))
	for key, list := range d.Processes {
		processes[key] = make([]oneLineProcess, len(list))
		for i, p := range list {
			processes[key][i] = oneLineProcess(p)
		}
	}
	return struct {
		APIVersion string                      `yaml:"apiVersion"`
		Channel    string                      `yaml:"channel"`
		Revision   int64                       `yaml:"revision"`
		Began      int64                       `yaml:"began"`
		Processes  map[string][]oneLineProcess `yaml:"processes"`
		Dead       []Death                     `yaml:"dead,omitempty"`
		Unkept     int                         `yaml:"unkept,omitempty"`
	}{d.APIVersion, d.Channel, d.Revision, d.Began, processes, d.Dead, d.Unkept}
}

// oneLineProcess is a [Process] in a stored roster. Process itself is public, so it must not return the Node of
// one YAML library: another library would write the fields of that Node.
type oneLineProcess Process

// MarshalYAML writes a process on one line. It builds the node itself, because a roster may have
// thousands of processes and [yaml.Node.Encode] writes and parses the text of each.
func (p oneLineProcess) MarshalYAML() (any, error) {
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
