package run

import (
	"fmt"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/control/internal/response"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// storedRecord is the document of a [Record]. Earlier versions refuse a plan with a field that they do not know, and
// then could not even abort its release. So the field plan lacks such fields; the steps are the same.
type storedRecord struct {
	Record `yaml:",inline"`

	// WrittenPlan is the plan for version 0.3.0, and CompletePlan that for later ones. Each is "" if it would
	// repeat the one before.
	WrittenPlan  string          `yaml:"writtenPlan,omitempty"`
	CompletePlan string          `yaml:"completePlan,omitempty"`
	Watch        *response.State `yaml:"watch"` // nil: an earlier version has written the document
}

func (r *Record) toStored() *storedRecord {
	s := &storedRecord{Record: *r, Watch: &r.watch}
	if text, isShorter := withoutFields(s.Plan, fieldsAfter030); isShorter {
		s.Plan, s.CompletePlan = text, s.Plan
	}
	const maxCopiedBytes = 16 << 10 // a larger plan needs the space itself
	if r.needsConfigSupport() {
		s.Plan, s.WrittenPlan = r.placeholderPlan(), s.Plan
	} else if text, isShorter := withoutFields(s.Plan, fieldsAfter020); isShorter && len(s.Plan) <= maxCopiedBytes {
		s.Plan, s.WrittenPlan = text, s.Plan
	}
	return s
}

// The paths of the fields that the versions 0.2.0 and 0.3.0 do not know, and may ignore.
var (
	fieldsAfter020 = [][]string{{"messages"}, {"jobs"}, {"ramp", "startRate"}, {"notify", "language"}}
	fieldsAfter030 = [][]string{{"verify", "finalHold"}}
)

// withoutFields removes fields from a plan and its stages, and reports whether it has found one.
func withoutFields(text string, paths [][]string) (shorter string, found bool) {
	var root yaml.Node
	if !slices.ContainsFunc(paths, func(path []string) bool { return strings.Contains(text, path[len(path)-1]) }) || yaml.Unmarshal([]byte(text), &root) != nil {
		return "", false
	}
	for _, path := range paths {
		found = removeField(&root, path) || found
		found = removeField(&root, append([]string{"stages"}, path...)) || found
	}
	shorter, err := sdk.Render(&root)
	return shorter, found && err == nil
}

// removeField removes the field at a path, and reports whether it has found one. It looks into each item of a list.
func removeField(n *yaml.Node, path []string) (found bool) {
	for i, child := range n.Content {
		switch isKey := i%2 == 0; {
		case n.Kind != yaml.MappingNode:
			found = removeField(child, path) || found
		case !isKey || child.Value != path[0]:
		case len(path) > 1:
			return removeField(n.Content[i+1], path[1:])
		default:
			n.Content = slices.Delete(n.Content, i, i+2)
			return true
		}
	}
	return found
}

// needsConfigSupport reports whether version 0.2.0 cannot read the plan, or would ignore pins.
func (r *Record) needsConfigSupport() bool {
	if r.hasConfig() || len(r.plan.Config) > 0 {
		return true
	}
	if r.Stage == "" {
		return false
	}
	whole, err := plan.Parse(r.Plan)
	return err == nil && (whole.Config != nil || slices.ContainsFunc(whole.Stages, func(s plan.Stage) bool { return s.Config != nil }))
}

// placeholderPlan returns a plan with the same steps that version 0.2.0 can read, so that it can begin the
// next release. The plan has another release name than the channel. So that version refuses a rollback,
// which would restore the code without the configuration.
func (r *Record) placeholderPlan() string {
	p := r.plan
	var text strings.Builder
	fmt.Fprintf(&text, "apiVersion: %s\nchannel: %q\nrelease: %.50s.needs-0.3.0\nfirst: %s\n", sdk.APIVersion, p.Channel, p.Release, p.First)
	if p.Deploy.Manual {
		text.WriteString("deploy: {manual: true}\n")
	} else {
		text.WriteString("deploy: {command: exit 1}\n")
	}
	for _, ramp := range []struct {
		field string
		steps plan.Percents
	}{{"drain", p.Drain.Steps}, {"ramp", p.Ramp.Steps}, {"balance", p.Balance.Steps}} {
		if len(ramp.steps) > 0 {
			fmt.Fprintf(&text, "%s:\n  steps:\n", ramp.field)
		}
		for _, share := range ramp.steps {
			fmt.Fprintf(&text, "    - %s\n", share)
		}
	}
	if r.Stage != "" {
		fmt.Fprintf(&text, "stages: [{name: %q}]\n", r.Stage)
	}
	return text.String()
}
