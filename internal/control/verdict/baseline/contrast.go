package baseline

import (
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// contrast has the work of both colours in the same seconds. An outage meets both, so it cannot explain a difference.
type contrast struct {
	Subject

	Color      sdk.Color
	Own, Other stats.Counts
	// Limit is above 0 if the bad requests took that long, and 0 if they failed.
	Limit time.Duration
}

// Contrast returns the strongest sign that a colour fares worse than the other one, among the subjects of a sample.
// It uses the slots that end after a time. Without such a sign, the result is zero.
//
// The sign is certain only if the slots that begin after the last publish confirm it. Earlier slots have another
// share, so an outage that ends or begins with the publish meets one colour more than the other.
func (c Counts) Contrast(color sdk.Color, after, publishedAt time.Time, subjects Sample, settings *plan.Health) (strongest finding.Finding) {
	first := outcome.SlotOf(after)
	firstAtShare := max(first, outcome.SlotOf(publishedAt)+1)
	for _, usual := range subjects {
		s := c.series[usual.Subject]
		if s == nil {
			continue
		}
		for _, limit := range limitsOf(usual, settings) {
			own, other := s.countSharedSlots(color, first, limit)
			evidence := stats.EvidenceOfWorse(own, other)
			if evidence > stats.Suspicious && !stats.ConfirmsWorse(s.countSharedSlots(color, firstAtShare, limit)) {
				evidence = stats.Suspicious
			}
			if evidence > strongest.Evidence {
				strongest = usual.finding(color, own, after)
				strongest.Symptom = symptomOf(limit)
				strongest.Evidence = evidence
				strongest.Text = contrast{usual.Subject, color, own, other, limit}.message()
			}
		}
	}
	return strongest
}

// countSharedSlots counts the bad requests of both colours, in the slots in which both have had requests.
func (s *series) countSharedSlots(color sdk.Color, first outcome.Slot, limit time.Duration) (ownSum, otherSum stats.Counts) {
	others := s.bySlot(color.Other(), sampleScope)
	for slot, counts := range s.bySlot(color, sampleScope) {
		own := countBad(counts, limit)
		other := countBad(others[slot], limit)
		if slot >= first && min(own.Total, other.Total) > 0 {
			ownSum = ownSum.Plus(own)
			otherSum = otherSum.Plus(other)
		}
	}
	return ownSum, otherSum
}

// Served returns the work of a subject in the slots that end after a time. Work that has failed or was slow is not
// done. The colour [sdk.Neutral] stands for both.
func (c Counts) Served(usual Level, after time.Time, settings *plan.Health, color sdk.Color) finding.Finding {
	var sum stats.Counts
	for _, own := range sdk.Colors {
		if color != own && color != sdk.Neutral {
			continue
		}
		for slot, counts := range c.series[usual.Subject].bySlot(own, answerScope) {
			if slot >= outcome.SlotOf(after) {
				sum = sum.Plus(countUnserved(counts, limitsOf(usual, settings)))
			}
		}
	}
	return usual.finding(color, sum, after)
}

func countUnserved(counts outcome.Counts, limits []time.Duration) stats.Counts {
	rate := 0.0 // only some requests are timed, so the counts cannot be added
	for _, limit := range limits {
		rate = max(rate, countBad(counts, limit).Rate())
	}
	return stats.Counts{Bad: int64(math.Round(rate * float64(counts.Ended))), Total: counts.Ended}
}

// limitsOf returns the values of [Harm.Limit] by which a subject can be judged.
func limitsOf(usual Level, settings *plan.Health) []time.Duration {
	if usual.P90 == 0 {
		return []time.Duration{0}
	}
	return []time.Duration{0, slowLimit(usual.P90, Loosen(settings.ToleranceOf(usual.Service)))}
}

var (
	textFailsMore = message.Declare("contrast.failures", "%d of %d %s failed on %s, %d of %d on %s")
	textIsSlower  = message.Declare("contrast.slowness", "%d of %d timed %s took %s or longer on %s, %d of %d on %s")
	textInService = message.Declare("contrast.service", "%s: %s")
)

// message returns the figures of both colours.
func (c contrast) message() message.Message {
	work := textsOfWork[c.Of].New()
	color := message.Color(c.Color)
	other := message.Color(c.Color.Other())
	text := textFailsMore.New(c.Own.Bad, c.Own.Total, work, color, c.Other.Bad, c.Other.Total, other)
	if c.Limit > 0 {
		text = textIsSlower.New(c.Own.Bad, c.Own.Total, work, c.Limit.Round(time.Millisecond), color, c.Other.Bad, c.Other.Total, other)
	}
	if c.Service == "" {
		return text
	}
	return textInService.New(c.Service, text)
}
