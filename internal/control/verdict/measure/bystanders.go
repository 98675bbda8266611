package measure

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The harm of bystanders has findings of its own. So it begins no episode, and hides no harm of the other services.

// bystanders returns the services whose harm says nothing about the present phase. The first drain takes half of
// the capacity from each service, so it has none.
func (m *meter) bystanders() []string {
	if m.Phase == response.FirstDrain {
		return nil
	}
	return m.memory.Relations.Bystanders
}

// withoutBystanders returns a sample without the bystanders, and without the callers that pass their harm on.
func (m *meter) withoutBystanders(s baseline.Sample) baseline.Sample {
	return s.Without(slices.Concat(m.bystanders(), m.passingOn)...)
}

// compareBystanders adds the findings for the harm of bystanders, and finds the callers that pass it on.
func (m *meter) compareBystanders(usual baseline.Sample) {
	settings := m.Plan.Health()
	for _, color := range sdk.Colors {
		m.passingOn = append(m.passingOn, m.Counts.CallersPassingOn(m.bystanders(), color, usual, settings)...)
		for _, service := range m.bystanders() {
			if h := m.Counts.CompareService(service, color, usual, settings); h != nil && (m.Share.Of(color) > 0 || h.IsUndone()) {
				m.addBystanderHarm(h, m.Counts.CompareService(service, color.Other(), usual, settings) == nil)
			}
		}
	}
}

// addBystanderHarm adds the findings for the harm of a bystander on one colour.
func (m *meter) addBystanderHarm(h *baseline.Harm, isOtherColorWell bool) {
	f := h.Finding()
	f.Name = f.Service + " harm"
	if h.IsLasting {
		m.add(finding.BystanderHarm, f)
	}
	switch {
	case !isOtherColorWell:
	case h.IsLasting && m.escapesVerdict(h):
		f.Processes = nameProcesses(m.Reports, f.Service, f.Color)
		m.add(finding.BystanderAlone, f)
	case m.Phase == response.LastWatch: // no later step could find the trouble
		m.add(finding.BystanderDoubt, f)
	}
}

// escapesVerdict reports whether the other colour does the work well, and the verdict cannot show that: stalled work
// has no results, and the first colour is not on trial after the second deployment.
func (m *meter) escapesVerdict(h *baseline.Harm) bool {
	if h.Color == m.ColorOnTrial() {
		return m.stallsAlone(h)
	}
	if m.Phase != response.LastWatch {
		return false
	}
	return m.stallsAlone(h) || m.Counts.Contrast(h.Color, m.PublishedAt, m.PublishedAt, baseline.Sample{h.Usual}, m.Plan.Health()).IsCertain()
}
