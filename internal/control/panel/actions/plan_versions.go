package actions

import (
	"errors"
	"maps"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

var errVersionsNotReplaceable = message.Declare("form.versions-with-anchors", "plan: deploy.versions: the form cannot change this field alone; write it in the plan without anchors and aliases").NewError()

// withVersions returns the plan with other deploy.versions. It keeps the comments, but may change the layout.
// It returns an error unless all other fields keep their values.
func withVersions(text string, versions map[string]string) (string, error) {
	want, err := plan.Parse(text)
	if err != nil {
		return "", err
	}
	if maps.Equal(want.Deploy.Versions, versions) {
		return text, nil
	}
	var root yaml.Node
	if err := yaml.Unmarshal([]byte(text), &root); err != nil {
		return "", message.AboutPlan.NewError(err)
	}
	field := findField(findField(root.Content[0], "deploy"), "versions")
	if field == nil {
		return "", errVersionsNotReplaceable
	}
	var replacement yaml.Node
	if err := replacement.Encode(versions); err != nil {
		return "", err
	}
	*field = replacement
	var out strings.Builder
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if err := errors.Join(encoder.Encode(&root), encoder.Close()); err != nil {
		return "", err
	}
	got, err := plan.Parse(out.String())
	if err != nil {
		return "", err
	}
	// An alias in another field may have referred to a version.
	if want.Deploy.Versions = versions; !reflect.DeepEqual(got, want) {
		return "", errVersionsNotReplaceable
	}
	return out.String(), nil
}

// findField returns the value of a mapping's field; nil if there is none.
func findField(mapping *yaml.Node, name string) *yaml.Node {
	if mapping == nil || mapping.Kind != yaml.MappingNode {
		return nil
	}
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == name {
			return mapping.Content[i+1]
		}
	}
	return nil
}
