package plan

import (
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// DefaultDeployTimeout limits a deployment if the plan has no timeout.
const DefaultDeployTimeout = 15 * time.Minute

// Parse reads a plan. Each problem is an [sdk.FieldError] with line and field; several problems are
// joined. If the plan has stages, use [Plan.At] to get a plan that has steps.
func Parse(text string) (*Plan, error) {
	p := &Plan{}
	if err := sdk.ReadStrict(text, p); err != nil {
		return nil, fmt.Errorf("plan: %w", err)
	}
	if len(p.Stages) == 0 {
		p.applyDefaults()
	}
	return p, nil
}

// ParseStage reads the plan of one stage, see [Plan.At].
func ParseStage(text, stage string) (*Plan, error) {
	p, err := Parse(text)
	if err != nil {
		return nil, err
	}
	return p.At(stage)
}

// applyDefaults sets the defaults.
func (p *Plan) applyDefaults() {
	if p.Deploy.Timeout == 0 {
		p.Deploy.Timeout = DefaultDeployTimeout
	}
	p.resolveConfigTypes()
	p.addFullLoadHold()
	p.Ramp.Hold, p.Ramp.MaxHold = resolveAutoHold(p.Ramp.Hold, p.Ramp.MaxHold)
	p.Verify.Hold, p.Verify.MaxHold = resolveAutoHold(p.Verify.Hold, p.Verify.MaxHold)
	p.addDefaultGates()
}
