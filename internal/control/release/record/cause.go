package record

import (
	"cmp"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// recordCause sets [Facts.Cause] from the counts that have led to a stop. h is the last verdict, or nil.
func (r *Record) recordCause(table counts.Table, h *verdict.Health) {
	var suspect cause.Suspect
	if h != nil && len(h.Findings) > 0 && (h.State == verdict.Worse || h.State == verdict.Different) {
		suspect = suspectOf(h.Findings[0])
	}
	r.Facts.Cause = r.findCause(h.CountsOfCause(table), suspect)
}

// CauseText describes [Facts.Cause], without the figures that the reason for the stop has. It is zero without a cause.
func (r *Record) CauseText() message.Message {
	return r.Facts.Cause.TextNextTo(cmp.Or(ReasonToGoBack(r.Log), r.Reason()))
}

// suspectOf returns where the search for the cause of a finding begins.
func suspectOf(f verdict.Finding) cause.Suspect {
	s := cause.Suspect{Service: f.Service, Operation: f.Operation, IsSlow: f.Limit > 0 || f.Measure == compare.Duration}
	switch f.Measure {
	case "":
		s.HasBadResults = !s.IsSlow && f.Of != compare.UnitByKind[outcome.Log] && f.Of != compare.Processes
	case compare.Answer, compare.Outcome, compare.NewWork, compare.Referred, compare.Brake:
		s.HasBadResults = true
	default:
		s.HasBadResults = outcome.IsBlamedMeasure(f.Measure)
	}
	return s
}

// CompleteCause improves [Facts.Cause] with the reports after a drain, which have all requests of the colour. It also
// finds the cause if an operator has stopped the release.
func (r *Record) CompleteCause(reports []sdk.Report) {
	var suspect cause.Suspect
	if c := r.Facts.Cause; c != nil {
		suspect = cause.Suspect{Service: c.Service, Operation: c.Operation, HasBadResults: c.Symptom != cause.Other}
	}
	if found := r.findCause(counts.Read(r.Channel, reports), suspect); found.Improves(r.Facts.Cause) {
		r.Facts.Cause = found
	}
}

func (r *Record) findCause(table counts.Table, suspect cause.Suspect) *cause.Cause {
	newCode := sdk.Neutral
	for _, color := range sdk.Colors {
		if r.Code.Of(color).Runs != OldCode && r.Code.Of(color.Other()).Runs == OldCode {
			newCode = color
		}
	}
	found := cause.Find(table, newCode, suspect)
	if found == nil {
		return nil
	}
	for i, e := range found.Examples {
		if e.Trace == cause.Sampled {
			found.Examples[i].Link = r.plan.TraceLink(e.ID)
		}
	}
	return found
}

// dropOutdatedCause removes the cause when the release goes forward again.
func (r *Record) dropOutdatedCause() {
	if !r.State.isGoingBack() && r.State.Why == "" {
		r.Facts.Cause = nil
	}
}
