package plan

import (
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// DefaultDeployTimeout limits a deployment if the plan has no timeout.
const DefaultDeployTimeout = 15 * time.Minute

// Parse reads a plan. Each problem is an [sdk.FieldError] with line and field; several problems are
// joined. If the plan has stages, use [Plan.At] to get a plan that has steps.
func Parse(text string) (*Plan, error) { return parseEdited(text, nil) }

func parseEdited(text string, edit func(*Plan)) (*Plan, error) {
	p, err := readEdited(text, edit)
	if err == nil && len(p.Stages) == 0 {
		p.applyDefaults()
	}
	return p, err
}

// readEdited reads a plan that a user has written, with the defaults for the fields that it leaves out. It calls edit
// before it sets the defaults and validates the plan; edit may be nil.
func readEdited(text string, edit func(*Plan)) (*Plan, error) {
	p := &Plan{givenText: text, edit: edit}
	if err := sdk.ReadStrict(text, (*givenPlan)(p)); err != nil {
		return nil, message.AboutPlan.NewError(err)
	}
	return p, nil
}

// givenPlan is a plan that is validated together with its defaults.
type givenPlan Plan

// Validate fills the fields that the text leaves out, and returns all problems of the result.
func (g *givenPlan) Validate() error {
	p := (*Plan)(g)
	var written writtenFields
	if err := yaml.Unmarshal([]byte(p.givenText), &written); err != nil {
		return err
	}
	if p.edit != nil {
		p.edit(p)
	}
	p.givenText, p.edit = "", nil
	p.fillOmitted(written)
	return p.Validate()
}

// ParseStage reads the plan of one stage, see [Plan.At].
func ParseStage(text, stage string) (*Plan, error) {
	p, err := Parse(text)
	if err != nil {
		return nil, err
	}
	return p.At(stage)
}

// applyDefaults sets the defaults that all versions share, and resolves "auto".
func (p *Plan) applyDefaults() {
	if p.Deploy.Timeout == 0 {
		p.Deploy.Timeout = DefaultDeployTimeout
	}
	p.resolveConfigTypes()
	p.addFullLoadHold()
	p.Ramp.Hold, p.Ramp.MaxHold = resolveAutoHold(p.Ramp.Hold, p.Ramp.MaxHold)
	p.Verify.Hold, p.Verify.MaxHold = resolveAutoHold(p.Verify.Hold, p.Verify.MaxHold)
	if p.Idle {
		p.Ramp.MaxHold, p.Verify.MaxHold = 0, 0
	}
	p.addDefaultGates()
}
