package baseline

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// All comparisons give their result as a finding. The caller adds its kind.

func (s Subject) finding(color sdk.Color, work stats.Counts, since time.Time) finding.Finding {
	return finding.Finding{Service: s.Service, Work: s.Of, Color: color, Offered: work.Total, Done: work.Total - work.Bad, Since: since}
}

// symptomOf returns the symptom for a [Harm.Limit].
func symptomOf(limit time.Duration) finding.Symptom {
	if limit > 0 {
		return finding.Slowness
	}
	return finding.Failures
}

// Finding returns the harm as a finding, which is certain if the harm is lasting.
func (h *Harm) Finding() finding.Finding {
	f := h.Usual.finding(h.Color, stats.Counts{Bad: h.Bad, Total: h.All}, h.Since)
	f.Rate = h.Rate
	f.Text = h.Message()
	f.Symptom = symptomOf(h.Limit)
	if h.IsUndone() {
		f.Symptom = finding.Undone
	}
	f.Evidence = stats.Noticeable
	if h.IsLasting {
		f.Evidence = stats.Certain
	}
	return f
}
