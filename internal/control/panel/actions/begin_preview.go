package actions

import (
	"context"
	"errors"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// beginPreview is the forecast for a plan.
type beginPreview struct {
	*preview.Forecast
	Risks       []preview.Risk // those that "bluegreen plan" shows, and the doubts about the text
	Services    render.ServicesView
	IsUnchanged bool // the plan changes nothing, so the other fields are zero
}

// newPreview reads the state of the plan's channel and returns the preview. text is the source of
// the plan.
func (h *BeginHandler) newPreview(ctx context.Context, p *plan.Plan, text string) (*beginPreview, error) {
	data, err := status.PreviewData(ctx, h.Store, p.Channel)
	if err != nil {
		return nil, err
	}
	runner := release.NewRunner(h.Store)
	services, err := runner.PreviewServices(ctx, text, p.Stage)
	if err != nil {
		return nil, err
	}
	draft, err := runner.Draft(ctx, text)
	if err != nil {
		return nil, err
	}
	if errors.Is(draft.Refusal, release.ErrUnchanged) {
		return &beginPreview{IsUnchanged: true}, nil
	}
	risks, err := status.OlderPlanRisks(ctx, h.Store, p)
	if err != nil {
		return nil, err
	}
	if draft.Refusal != nil {
		risks = append(risks, preview.Risk{Field: "release", Text: message.OfError(draft.Refusal), Code: status.RefusalCode})
	}
	if replaced := draft.Record.Replaces; replaced != nil {
		p = status.AsReplacement(p, replaced.First)
	}
	forecast, err := preview.Look(p, data)
	if err != nil {
		return nil, err
	}
	// A release in progress is no risk: the form opens only if a fix can replace it.
	risks = append(risks, slices.DeleteFunc(slices.Clone(forecast.Risks), func(r preview.Risk) bool { return r.Code == "release-in-progress" })...)
	if h.FindExtraRisks != nil {
		risks = append(risks, h.FindExtraRisks(data.Reports, data.Channel().Services)...)
	}
	return &beginPreview{Forecast: forecast, Risks: append(risks, typoRisks(text)...), Services: render.NewServicesView(p.Channel, services)}, nil
}

// typoRisks returns a risk for each part of a plan that is valid but probably a mistake.
func typoRisks(text string) (risks []preview.Risk) {
	for _, problem := range fields.Doubts(text) {
		risks = append(risks, preview.Risk{Text: problem.Message()})
	}
	return risks
}
