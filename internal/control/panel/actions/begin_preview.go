package actions

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
)

// beginPreview is the forecast for a plan.
type beginPreview struct {
	*preview.Forecast
	Risks    []preview.Risk // those of the forecast, and those that only the panel finds
	Services render.ServicesView
}

// newPreview reads the state of the plan's channel and returns the preview. text is the source of
// the plan.
func (h *BeginHandler) newPreview(ctx context.Context, p *plan.Plan, text string) (*beginPreview, error) {
	data, err := status.PreviewData(ctx, h.Store, p.Channel)
	if err != nil {
		return nil, err
	}
	forecast, err := preview.Look(p, data)
	if err != nil {
		return nil, err
	}
	found := forecast.Risks
	if h.FindExtraRisks != nil {
		found = slices.Concat(found, h.FindExtraRisks(data.Reports, data.Channel().Services))
	}
	services, err := release.NewRunner(h.Store).PreviewServices(ctx, text, p.Stage)
	if err != nil {
		return nil, err
	}
	return &beginPreview{forecast, slices.Concat(found, typoRisks(text)), render.NewServicesView(p.Channel, services)}, nil
}

// typoRisks returns a risk for each part of a plan that is valid but probably a mistake.
func typoRisks(text string) (risks []preview.Risk) {
	for _, problem := range fields.Doubts(text) {
		risks = append(risks, preview.Risk{Text: problem.Message()})
	}
	return risks
}
