package record

import (
	"cmp"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// A record has an index into the steps of its plan, so the steps must never change. The document therefore has the plan
// with its defaults written out, which each version reads in the same way, and the user's text next to it.

// storedPlan is the plan as the document has it. It is zero until the record is first rendered or parsed.
type storedPlan struct {
	text  string
	given givenPlan
}

// givenPlan has what the stored plan does not say. It is zero in documents from before version 0.10.0.
type givenPlan struct {
	Text       string          `yaml:"givenPlan,omitempty"`
	Supplement plan.Supplement `yaml:"planSupplement,flow,omitempty" describes:"plan"`
}

// writeDefaults gives a new record its stored plan.
func (r *Record) writeDefaults() error {
	if r.storedPlan.text != "" {
		return nil
	}
	text, err := plan.WriteDefaults(r.Plan, r.Stage)
	r.storedPlan = storedPlan{text, givenPlan{r.Plan, r.plan.Supplement()}}
	return err
}

// restoreGivenPlan replaces the stored plan in the field Plan by the user's text.
func (r *Record) restoreGivenPlan(given givenPlan) {
	r.storedPlan = storedPlan{r.Plan, given}
	r.Plan = cmp.Or(given.Text, r.Plan)
}

// BeganWith reports whether the release has begun with this text of a plan.
func (r *Record) BeganWith(text string) bool {
	if text == r.Plan || r.storedPlan.given.Text != "" {
		return text == r.Plan
	}
	// The document lacks the user's text if that was too large, or if an earlier version has written it.
	given, err := plan.WriteDefaults(text, r.Stage)
	stored, _ := plan.WriteDefaults(r.Plan, r.Stage) // after an error, it matches no plan
	return err == nil && (given == r.Plan || given == stored)
}
