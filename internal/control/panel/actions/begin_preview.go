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

var (
	textWithLineNumber = message.Declare("input.at-line", "line %d: %s")
	// typoMessages has the message for each value of [fields.Doubt.Format].
	typoMessages = map[string]message.Format{
		fields.EmptyListItem:  message.Declare("input.empty-item", fields.EmptyListItem),
		fields.FullWidthComma: message.Declare("input.full-width-comma", fields.FullWidthComma),
		fields.FullWidthName:  message.Declare("input.full-width-name", fields.FullWidthName),
	}
)

// typoRisks returns a risk for each part of a plan that is valid but probably a mistake.
func typoRisks(text string) (risks []preview.Risk) {
	for _, problem := range fields.Doubts(text) {
		m := message.Text(problem.Err.Error())
		if d, ok := errors.AsType[*fields.Doubt](problem.Err); ok && typoMessages[d.Format].Code != "" {
			m = typoMessages[d.Format].New(d.Args...)
		}
		risks = append(risks, preview.Risk{Text: textWithLineNumber.New(problem.Line, m)})
	}
	return risks
}
