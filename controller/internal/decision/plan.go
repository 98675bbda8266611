package decision

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ObjectName returns the name by which plans refer to the object.
func ObjectName(ch *v1alpha1.Channel) string { return ch.Namespace + "/" + ch.Name }

// reservedFields lists the fields of a plan that an object must not have, with the reason.
var reservedFields = []struct{ path, reason string }{
	{"channel", "the channel name comes from metadata.name"},
	{"release", "the controller names each release"},
	{"add", "add the Deployment to spec.deployments"},
	{"remove", "delete the Deployment, and remove it from spec.deployments"},
	{"replicas", "set the replicas in the Deployment"},
	{"config", "release documents in Nacos with bluegreen config apply"},
	{"stages", "create one Channel object for each environment"},
	{"deploy.command", "the controller deploys the services itself"},
	{"deploy.url", "the controller deploys the services itself"},
	{"deploy.manual", "the controller deploys the services itself"},
	{"deploy.controller", "the controller writes this field"},
	{"deploy.services", "the controller deploys the templates that have changed"},
	{"deploy.version", "the controller derives the versions from the templates"},
	{"deploy.versions", "the controller derives the versions from the templates"},
	{"deploy.batches", "the strategy of the Deployment sets how its pods are replaced"},
}

// ParsePlan returns the plan of an object, for a made-up change. The error names the wrong field.
func ParsePlan(ch *v1alpha1.Channel) (*plan.Plan, error) {
	text, err := PlanText(ch, "example", Change{From: Code{"example": "old"}, To: Code{"example": "new"}})
	if err != nil {
		return nil, err
	}
	p, err := plan.Parse(text)
	if err != nil {
		return nil, errors.New(strings.Join(describeProblems(err), "; "))
	}
	return p, nil
}

// describeProblems names the fields as the object has them. The lines of the generated text would
// mean nothing to the user.
func describeProblems(err error) (all []string) {
	switch e := err.(type) { //nolint:errorlint // this walks the tree of errors
	case *sdk.FieldError:
		switch e.Field {
		case "channel":
			return []string{"metadata.name: " + e.Err.Error()}
		case "":
			return []string{"spec.plan: " + e.Err.Error()}
		}
		return []string{"spec.plan." + e.Field + ": " + e.Err.Error()}
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			all = append(all, describeProblems(inner)...)
		}
		return all
	}
	if _, hasField := errors.AsType[*sdk.FieldError](err); hasField {
		return describeProblems(errors.Unwrap(err))
	}
	return []string{"spec.plan: " + err.Error()}
}

// shortDrainPercent is the only step of a drain without a load test. Any step in a plan replaces that test.
const shortDrainPercent = 25

// PlanText returns the text of the plan that releases a change.
func PlanText(ch *v1alpha1.Channel, name string, c Change) (string, error) {
	fields := map[string]any{"apiVersion": sdk.APIVersion}
	if raw := ch.Spec.Plan; raw != nil && len(raw.Raw) > 0 {
		var given map[string]any
		if err := json.Unmarshal(raw.Raw, &given); err != nil {
			return "", fmt.Errorf("spec.plan: must be an object with the fields of a plan: %w", err)
		}
		restoreOffKeys(given)
		maps.Copy(fields, given)
	}
	if drain, _ := fields["drain"].(map[string]any); c.SkipsLoadTest && drain["manual"] != true {
		fields["drain"] = map[string]any{"steps": []int{shortDrainPercent}}
	}
	deploy, isMap := fields["deploy"].(map[string]any)
	if !isMap && fields["deploy"] != nil {
		return "", errors.New("spec.plan.deploy: must be an object, such as {warm: 30s}")
	}
	for _, f := range reservedFields {
		_, isSet := fields[f.path]
		if name, isInDeploy := strings.CutPrefix(f.path, "deploy."); isInDeploy {
			_, isSet = deploy[name]
		}
		if isSet {
			return "", fmt.Errorf("spec.plan.%s: remove this field: %s", f.path, f.reason)
		}
	}
	if deploy == nil {
		deploy = map[string]any{}
	}
	fields["channel"], fields["release"], fields["deploy"] = ch.Name, name, deploy
	deploy["controller"] = plan.Controller{Name: ObjectName(ch), From: c.From, To: c.To}
	setListIfNotEmpty(deploy, "services", c.Services)
	setListIfNotEmpty(fields, "add", c.Add)
	setListIfNotEmpty(fields, "remove", c.Remove)
	if len(c.ScaledToZero) > 0 { // otherwise a rollback would take these services for lost
		replicas := map[string]int{}
		for _, service := range c.ScaledToZero {
			replicas[service] = 0
		}
		fields["replicas"] = replicas
	}
	text, err := yaml.Marshal(fields)
	return string(text), err
}

func setListIfNotEmpty(fields map[string]any, name string, list []string) {
	if len(list) > 0 {
		fields[name] = list
	}
}

// restoreOffKeys renames the key "false" of a gate's settings to "off". kubectl reads YAML 1.1, in
// which the word off is a boolean, also as a key.
func restoreOffKeys(fields map[string]any) {
	gates, _ := fields["gates"].([]any)
	for _, item := range gates {
		gate, _ := item.(map[string]any)
		for _, value := range gate {
			if settings, _ := value.(map[string]any); settings["false"] != nil {
				settings["off"] = settings["false"]
				delete(settings, "false")
			}
		}
	}
}
