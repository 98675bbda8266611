package run

import (
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// storedRecord is the document of a [Record]. Earlier versions refuse a plan with ramp.startRate, and then could
// not even abort its release. So the field plan lacks it; the steps are the same.
type storedRecord struct {
	Record `yaml:",inline"`

	WrittenPlan string `yaml:"writtenPlan,omitempty"`
}

func (r *Record) toStored() *storedRecord {
	s := &storedRecord{Record: *r}
	var root yaml.Node
	const maxCopiedBytes = 16 << 10 // a larger plan needs the space itself
	if len(r.Plan) <= maxCopiedBytes && strings.Contains(r.Plan, startRateField) && yaml.Unmarshal([]byte(r.Plan), &root) == nil && removeStartRate(&root) {
		if text, err := sdk.Render(&root); err == nil {
			s.Plan, s.WrittenPlan = text, r.Plan
		}
	}
	return s
}

const startRateField = "startRate"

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
