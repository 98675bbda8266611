package baseline

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Harm says that a subject fares clearly worse on one colour than in a [Sample].
type Harm struct {
	Usual Level
	Color sdk.Color
	// Bad is the part of All that has failed. If Limit is above 0, it is the part that took Limit or longer.
	Bad, All int64
	Limit    time.Duration
	Since    time.Time // the beginning of these requests
	Rate     float64   // the present requests a second on both colours
	// IsLasting is false while a short burst may explain the requests.
	IsLasting bool
	// Undone describes work that leaves no result, such as that of a stalled queue. Bad and All are estimates then.
	// It is zero for failures and slowness.
	Undone message.Message

	tolerated float64 // the part of All that may be bad
	isAtEntry bool    // the figures are those of whole requests
}

// IsUndone reports whether the harm is work that leaves no result. h may be nil.
func (h *Harm) IsUndone() bool { return h != nil && !h.Undone.IsZero() }

const (
	// lastingSlots is the number of bad slots that is no burst.
	lastingSlots = 3
	// Logarithms of likelihood ratios: for each bad slot, and for all of them.
	slotEvidence, harmEvidence = 1.0, 7.0
	// failureMargin is the part of failed requests that is always tolerated. A short sample cannot show less.
	failureMargin = 0.01
	// slowRate is the tolerated part of slow requests.
	slowRate = 0.5
)

// Loosen returns the tolerance for durations on other hosts or under another load. By default, it allows three
// times the duration, or 100 ms more.
func Loosen(t plan.Tolerance) plan.Tolerance {
	t.LatencyRatio, t.LatencyMargin = 2*t.LatencyRatio, new(*t.LatencyMargin+95*time.Millisecond)
	return t
}

// Compare returns the worst harm on a colour, or nil. settings may be nil. It calls all detectors of harm, so a new
// kind of harm needs only its line here. A detector reads the counts and the usual level, and returns a [Harm] or nil.
func (c Counts) Compare(color sdk.Color, with Sample, settings *plan.Health) *Harm {
	var found []*Harm
	for _, usual := range with {
		found = append(found, c.findOverdueRuns(color, usual)...)
		s := c.series[usual.Subject]
		if s == nil || usual.Subject == wholeRequests {
			continue
		}
		t, h := Loosen(settings.ToleranceOf(usual.Service)), Harm{Usual: usual, Color: color, Rate: s.rate}
		if s.has(outcome.Canceled) && settings.ExpectsLeaving(usual.Service, c.calls.Callees(usual.Service)) {
			s = s.without(outcome.Canceled)
		}
		bySlot := s.bySlot(color, usual.scope())
		found = append(found, h.find(bySlot, toleratedFailures(usual, t)))
		found = append(found, s.queues.findDelays(h, c.now)...)
		if usual.P90 > 0 && !s.isExplainedByMix(color, usual, t) {
			h.Limit = slowLimit(usual.P90, t)
			found = append(found, h.find(bySlot, slowRate))
		}
	}
	if !slices.ContainsFunc(found, func(h *Harm) bool { return h != nil && h.IsLasting }) {
		found = append(found, c.findUnserved(color, with, settings), c.findDead(color, with))
	}
	if found = slices.DeleteFunc(found, func(h *Harm) bool { return h == nil }); len(found) == 0 {
		return nil
	}
	return slices.MinFunc(found, func(a, b *Harm) int {
		return cmp.Or(slices.Compare(c.rank(a, found), c.rank(b, found)), a.Usual.compare(b.Usual.Subject))
	})
}

// rank orders harms. Lasting ones come first, then causes before their callers, then failures before slowness.
func (c Counts) rank(h *Harm, all []*Harm) (rank []int) {
	passesOn := slices.ContainsFunc(all, func(cause *Harm) bool { return c.calls.Has(h.Usual.Service, cause.Usual.Service) })
	for _, isLater := range []bool{!h.IsLasting, h.isAtEntry, passesOn, h.Limit > 0} {
		if rank = append(rank, 0); isLater {
			rank[len(rank)-1] = 1
		}
	}
	return rank
}

// toleratedFailures returns the highest part of failed requests that is no harm. One colour may have had all
// failures of the sample, so it may fail twice as often as both did. The load test has a further limit.
func toleratedFailures(usual Level, t plan.Tolerance) float64 {
	rate := min(multiplyOdds(usual.FailureRate(), 2*t.FailureRatio), loadTestLimit(usual, t))
	byChance := stats.Counts{Bad: usual.Failed, Total: usual.Ended}.RateUpperBound()
	return max(rate, byChance) + failureMargin + t.FailureMargin.Part()
}

// multiplyOdds returns the rate whose odds are a multiple of those of another rate.
func multiplyOdds(rate, factor float64) float64 { return factor * rate / (1 - rate + factor*rate) }

// find returns the harm with the figures of the newest bad slots, or nil. The very newest slot may have only
// begun, so it need not be bad. Nor need a slot with too few requests to show that the harm has ended.
func (h Harm) find(bySlot slotCounts, tolerated float64) *Harm {
	slots := slices.Sorted(maps.Keys(bySlot))
	badSlots := 0
	var sum, found stats.Counts // found ends with the oldest bad slot
	for i, slot := range slices.Backward(slots) {
		counts := countBad(bySlot[slot], h.Limit)
		if counts.EvidenceAbove(tolerated) >= slotEvidence {
			sum = sum.Plus(counts)
			found = sum
			h.Since = slot.Time()
			badSlots++
		} else if counts.Total < minRequests {
			sum = sum.Plus(counts)
		} else if i < len(slots)-1 {
			break
		}
		h.IsLasting = badSlots >= lastingSlots && found.EvidenceAbove(tolerated) >= harmEvidence
		if h.IsLasting {
			break
		}
	}
	if found.EvidenceAbove(tolerated) < harmEvidence/2 {
		return nil
	}
	h.tolerated = tolerated
	h.Bad = found.Bad
	h.All = found.Total
	return &h
}

// countBad counts the failed requests, or the slow ones if limit is above 0.
func countBad(c outcome.Counts, limit time.Duration) stats.Counts {
	if limit > 0 {
		return stats.Counts{Bad: c.Latencies.CountAtLeast(limit), Total: c.Latencies.Total()}
	}
	return stats.Counts{Bad: c.Failed, Total: c.Ended}
}

var (
	textSlowness = message.Declare("harm.slowness", "%s: %d of %d timed %s took %s or longer on %s; most took less than %s before")
	textFailures = message.Declare("harm.failures", "%s: %d of %d %s failed on %s, %d of %d before")
	textsOfWork  = map[string]message.Format{
		requests: message.Declare("harm.requests", requests),
		attempts: message.Declare("harm.attempts", attempts),
		messages: message.Declare("harm.messages", messages),
	}
)

// String returns the harm with its figures.
func (h *Harm) String() string { return h.Message().String() }

// Message returns the result of [Harm.String] in the form that the panel translates.
func (h *Harm) Message() message.Message {
	u := h.Usual
	work := textsOfWork[u.Of].New()
	switch {
	case h.IsUndone():
		return h.Undone
	case h.isAtEntry:
		return textUnserved.New(u.Service, message.Color(h.Color), h.Bad, h.All, u.Failed, u.Ended)
	case h.Limit > 0:
		return textSlowness.New(u.Service, h.Bad, h.All, work, h.Limit.Round(time.Millisecond), message.Color(h.Color), max(time.Millisecond, u.P90.Round(time.Millisecond)))
	}
	return textFailures.New(u.Service, h.Bad, h.All, work, message.Color(h.Color), u.Failed, u.Ended)
}
