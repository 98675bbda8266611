package record

import (
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Welfare returns the result of [measure.Welfare] for the stored baseline. counts is the sum of the reports.
func (r *Record) Welfare(ch *sdk.Channel, reports []sdk.Report, counts baseline.Counts, colors ...sdk.Color) finding.List {
	memory := r.watch.Memory
	memory.Relations = memory.Relations.Update(ch, r.UnchangedServices(ch), reports)
	situation := response.Situation{Plan: r.plan, Phase: r.WatchPhase(), Share: ch.Share, PublishedAt: ch.Publish.At}
	return measure.Welfare(memory, measure.Observation{Situation: situation, Counts: counts.With(memory.Silence), Reports: reports}, colors...)
}
