package record

import (
	"cmp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// This file reads the plan of a stored record that a version up to 0.9.0 has written.

// planCopies has the plan in several forms. Each has the fields that one more version knows, and is "" if it would
// repeat the one before.
type planCopies struct {
	WrittenPlan  string `yaml:"writtenPlan,omitempty"`
	CompletePlan string `yaml:"completePlan,omitempty"`
	LatestPlan   string `yaml:"latestPlan,omitempty"`
	PlanFor070   string `yaml:"planFor070,omitempty"`
	PlanAfter070 string `yaml:"planAfter070,omitempty"`
}

// mostComplete returns the copy with all fields, or "" if there is no copy.
func (c *planCopies) mostComplete() string {
	return cmp.Or(c.PlanAfter070, c.PlanFor070, c.LatestPlan, c.CompletePlan, c.WrittenPlan)
}

const (
	envelopePrefix = "# for bluegreen 0.7.0 or later: "
	// newerRunner is the name of the controller in a stand-in.
	newerRunner = "a newer bluegreen (0.7.0 or later)"
)

// envelope has the real plan of a release with deploy.versions or headersFromEnv. Versions from 0.7.0 to 0.9.0 store it
// as a comment in the first line of a stand-in: a plan with the same steps that no runner executes.
type envelope struct {
	Plan string `yaml:"plan"`
	// PlanAfter070 has the whole plan if Plan lacks fields that version 0.7.0 would refuse.
	PlanAfter070 string `yaml:"planAfter070,omitempty"`

	Origin origin `yaml:",inline"`
}

// escapeEnvelope moves a comment that looks like an envelope out of the first line. Otherwise a user could type such a
// comment, and the next reader would take it for the plan.
func escapeEnvelope(text string) string {
	if strings.HasPrefix(text, envelopePrefix) {
		return "#\n" + text
	}
	return text
}

// openEnvelope replaces a stand-in by the plan in its envelope. It returns any other plan unchanged.
func (r *Record) openEnvelope(outer *plan.Plan, stored *storedRecord) (*plan.Plan, error) {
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
	inner, err := plan.ParseStored(e.Plan, r.Stage, stored.Supplement)
	if err != nil {
		return nil, err
	}
	// Version 0.6.0 stores a typed stand-in as it is. Its comment must not hide an effect that the panel forbids.
	if outer.Deploy.Controller == nil && outer.IsHarmless() && !inner.IsHarmless() {
		return outer, nil
	}
	r.Plan, stored.Train.Origin = e.Plan, e.Origin
	return inner, nil
}
