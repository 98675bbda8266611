package record

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Version 0.6.0 does not know deploy.versions and the headersFromEnv of a gate. It must abort such a release, and must
// not run it. When it rewrites the record, it keeps the text of the plan, and drops unknown fields.
//
// So the record stores a stand-in: a plan with the same steps that names a controller, whose steps no other runner
// executes. The first line of the stand-in is a comment with the real plan, the envelope.

const (
	envelopePrefix = "# for bluegreen 0.7.0 or later: "
	// newerRunner is the name of the controller in a stand-in. Earlier versions show it in their messages.
	newerRunner = "a newer bluegreen (0.7.0 or later)"
)

type envelope struct {
	Plan string `yaml:"plan"`
	// PlanAfter070 has the whole plan if Plan lacks fields that version 0.7.0 would refuse.
	PlanAfter070 string `yaml:"planAfter070,omitempty"`

	origin `yaml:",inline"`
}

// needsEnvelope reports whether the plan or one of its stages has a field that version 0.6.0 does not know.
// A plan that looks like a stand-in also needs one. Only the outer envelope is opened, so the comment of a user stays
// a comment.
func (r *Record) needsEnvelope() bool {
	if strings.Contains(r.Plan, envelopePrefix) {
		return true
	}
	if r.Stage == "" {
		return hasFieldsAfter060(&r.plan.Deploy, r.plan.Gates)
	}
	whole, err := plan.Parse(r.Plan)
	if err != nil {
		return false
	}
	return hasFieldsAfter060(&whole.Deploy, whole.Gates) || slices.ContainsFunc(whole.Stages, func(s plan.Stage) bool { return hasFieldsAfter060(s.Deploy, s.Gates) })
}

func hasFieldsAfter060(deploy *plan.Deploy, gates []plan.Gate) bool {
	listsVersions := deploy != nil && deploy.Versions != nil
	return listsVersions || slices.ContainsFunc(gates, func(g plan.Gate) bool { return g.HeadersFromEnv != nil })
}

// envelopeLine returns the first line of a stand-in.
func (r *Record) envelopeLine() (string, error) {
	e := envelope{Plan: r.Plan, origin: r.train.origin}
	if text, isShorter := withoutFields(r.Plan, fieldsAfter070); isShorter {
		e.Plan, e.PlanAfter070 = text, r.Plan
	}
	text, err := sdk.Render(e)
	return envelopePrefix + strconv.Quote(text) + "\n", err
}

// openEnvelope replaces a stand-in by the plan in its envelope. It returns any other plan unchanged.
func (r *Record) openEnvelope(outer *plan.Plan, s plan.Supplement) (*plan.Plan, error) {
	line, _, _ := strings.Cut(r.Plan, "\n")
	quoted, hasEnvelope := strings.CutPrefix(line, envelopePrefix)
	isStandIn := outer.Deploy.Controller != nil || outer.Deploy.Version == newerRunner
	if !hasEnvelope || !isStandIn {
		return outer, nil
	}
	var e envelope
	text, err := strconv.Unquote(quoted)
	if err == nil {
		err = yaml.Unmarshal([]byte(text), &e)
	}
	if err != nil {
		return nil, textFirstLine.NewError(err)
	}
	e.Plan = cmp.Or(e.PlanAfter070, e.Plan)
	inner, err := plan.ParseStored(e.Plan, r.Stage, s)
	if err != nil {
		return nil, err
	}
	// Version 0.6.0 stores a typed stand-in as it is. Its comment must not hide an effect that the panel forbids.
	if outer.Deploy.Controller == nil && outer.IsHarmless() && !inner.IsHarmless() {
		return outer, nil
	}
	r.Plan, r.train.origin = e.Plan, e.origin
	return inner, nil
}

// standIn returns the text of the plan for version 0.6.0, without the envelope.
func (r *Record) standIn() (string, error) {
	deploy := plan.Deploy{Services: Without(selectServices(r.KnownServices(), r.DeploysService), r.plan.Remove)}
	if r.plan.Deploy.Manual { // it has other steps than a controller. No process has this version, so the step fails.
		deploy.Manual, deploy.Version = true, newerRunner
	} else {
		none := map[string]string{"-": "-"}
		deploy.Controller = &plan.Controller{Name: newerRunner, From: none, To: none}
	}
	var root, replacement yaml.Node
	if err := errors.Join(yaml.Unmarshal([]byte(r.Plan), &root), replacement.Encode(deploy)); err != nil {
		return "", err
	}
	fields := withDeployment(root.Content[0], &replacement, deploy.Manual)
	removeField(fields, []string{"gates", "headersFromEnv"})
	removeField(fields, []string{"stages", "gates", "headersFromEnv"})
	removeField(fields, []string{"deploy"}) // a plan may have it only in some stages
	fields.Content = append(fields.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: "deploy"}, &replacement)
	return sdk.Render(fields)
}

// withDeployment returns a copy of a plan's tree with another deployment in the plan and in each stage. It resolves
// the aliases, whose anchors may be in a replaced part. A plan with a controller cannot keep the field config.
func withDeployment(n, deploy *yaml.Node, keepsConfig bool) *yaml.Node {
	n = cmp.Or(n.Alias, n)
	copied := &yaml.Node{Kind: n.Kind, Style: n.Style, Tag: n.Tag, Value: n.Value}
	for _, child := range n.Content {
		copied.Content = append(copied.Content, withDeployment(child, deploy, keepsConfig))
	}
	for i := 0; n.Kind == yaml.MappingNode && i < len(copied.Content); i += 2 {
		switch key, value := copied.Content[i].Value, copied.Content[i+1]; {
		case value.Kind == yaml.ScalarNode: // such as the replicas of a service with one of these names
		case key == "deploy":
			copied.Content[i+1] = deploy
		case key == "config" && !keepsConfig:
			copied.Content[i+1] = &yaml.Node{Kind: yaml.ScalarNode, Value: "null"}
		}
	}
	return copied
}
