package run

import (
	"slices"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// storedRecord is the document of a [Record]. Earlier versions refuse a plan with a field that they do not know, and
// then could not even abort its release. So the field plan lacks such fields; the steps are the same.
type storedRecord struct {
	Record `yaml:",inline"`

	WrittenPlan string `yaml:"writtenPlan,omitempty"`
}

func (r *Record) toStored() *storedRecord {
	s := &storedRecord{Record: *r}
	var root yaml.Node
	const maxCopiedBytes = 16 << 10 // a larger plan needs the space itself
	if len(r.Plan) <= maxCopiedBytes && yaml.Unmarshal([]byte(r.Plan), &root) == nil && removeNewerFields(&root) {
		if text, err := sdk.Render(&root); err == nil {
			s.Plan, s.WrittenPlan = text, r.Plan
		}
	}
	return s
}

const startRateField = "startRate"

// removeNewerFields removes the fields that version 0.2.0 does not know, and reports whether it has found one.
func removeNewerFields(root *yaml.Node) bool {
	found := removeStartRate(root)
	for _, top := range root.Content {
		for i := len(top.Content) - 2; i >= 0; i -= 2 {
			if name := top.Content[i].Value; name == "messages" || name == "jobs" {
				top.Content, found = slices.Delete(top.Content, i, i+2), true
			}
		}
	}
	return found
}

// removeStartRate removes the field from the plan and its stages, and reports whether it has found one.
func removeStartRate(n *yaml.Node) (found bool) {
	for i := 0; i < len(n.Content); i++ {
		if n.Kind == yaml.MappingNode && i%2 == 0 && n.Content[i].Value == startRateField {
			n.Content = slices.Delete(n.Content, i, i+2)
			return true
		}
		found = removeStartRate(n.Content[i]) || found
	}
	return found
}
