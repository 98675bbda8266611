package observe

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
)

// failureOf returns the finding for a gate that has failed.
func failureOf(g *comparingGate) finding.Finding {
	failure := gates.GateError{Gate: g.Name, Failures: g.failures, Answer: *g.answer}
	f := finding.Finding{Kind: finding.Worse, Evidence: stats.Certain, Text: failure.Message()}
	if h := g.answer.Health; h != nil && len(h.Findings) > 0 {
		f.Service = h.Findings[0].Service
	}
	return f
}

// findingsOf returns the findings in the verdicts of the gates that have not failed.
func findingsOf(verdicts []*verdict.Health, bystanders []string) (found finding.List) {
	add := func(kind finding.Kind, f verdict.Finding) {
		found = append(found, finding.Finding{Kind: kind, Service: f.Service, Name: f.Name, Text: f.Message()})
	}
	suspectsRelease := slices.ContainsFunc(verdicts, func(h *verdict.Health) bool {
		return slices.ContainsFunc(h.Findings, func(f verdict.Finding) bool { return !f.IsOfBystander })
	})
	for _, h := range verdicts {
		if h.FailsPlainly {
			found = append(found, finding.Finding{Kind: finding.FailsPlainly, Symptom: finding.Failures})
		}
		if h.State == verdict.Different {
			found = append(found, finding.Finding{Kind: finding.Different})
		}
		if h.Retest != 0 {
			found = append(found, finding.Finding{Kind: finding.WorseThanEarlier, Symptom: h.Retest})
		}
		for _, f := range h.Findings {
			if !slices.Contains(found.Names(), f.Name) {
				add(finding.Suspect, f)
			}
			if f.IsOfBystander && h.State == verdict.Different && slices.Contains(bystanders, f.Service) {
				add(finding.BystanderAlone, f)
			} else if !suspectsRelease {
				add(finding.OnlyBystanders, f)
			}
		}
		for _, f := range h.Notes {
			if slices.Contains(bystanders, f.Service) {
				add(finding.BystanderNote, f)
			}
		}
	}
	return found
}
