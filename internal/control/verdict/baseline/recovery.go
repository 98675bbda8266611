package baseline

import (
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Recovery collects the evidence that harm has ended. A comparison that finds no harm is no such evidence: it may have
// had a lucky interval, or no work at all. The zero value needs no evidence.
type Recovery struct {
	Subject `yaml:",inline"`

	Limit       time.Duration `yaml:"limit,omitempty"` // see [Harm]
	HasOuter    bool          `yaml:"outer,omitempty"`
	HasDelivery bool          `yaml:"delivery,omitempty"`
	// The part of bad work is at least Harmed while the harm lasts, and at most Usual after it.
	Harmed float64 `yaml:"harmed,omitempty"`
	Usual  float64 `yaml:"usual,omitempty"`
	// Evidence is the logarithm of the likelihood ratio for Usual, since it was last 0.
	Evidence float64      `yaml:"evidence,omitempty"`
	Until    outcome.Slot `yaml:"until,omitempty"` // the first slot that is not counted
}

const (
	// recoveryEvidence ends harm. That takes about 15 good requests after an outage, and 200 after 6 % of failures.
	recoveryEvidence = 5
	// harmedPart allows for the fact that harm is found in its worst seconds.
	harmedPart = 1.0 / 3
	// recoveredPart is the part of the harm that may remain after a recovery.
	recoveredPart = 0.2
	// maxHarmedRate keeps one good request from being a proof.
	maxHarmedRate = 0.9
)

// Recovery returns a test of the work that follows the harm.
func (c Counts) Recovery(h *Harm) Recovery {
	r := Recovery{Subject: h.Usual.Subject, Limit: h.Limit, HasOuter: h.Usual.HasOuter, HasDelivery: h.Usual.HasDelivery, Until: c.completeUntil}
	if h.isAtEntry {
		r.Subject = wholeRequests
	}
	r.Harmed = min(max(h.tolerated, stats.Counts{Bad: h.Bad, Total: h.All}.Rate()*harmedPart), maxHarmedRate)
	r.Usual = recoveredPart * r.Harmed
	hasIntervals := r.Of == messages || r.Of == requests
	switch {
	case h.IsUndone() && !hasIntervals:
		return Recovery{} // the harm lasts until the work is done
	case h.IsUndone():
		// A queue that has moved to another process takes some seconds to show as stalled again.
		r.Until = outcome.SlotOf(c.now) + 2
		r.Harmed, r.Usual = maxHarmedRate, maxHarmedRate/2
	case h.Limit == 0:
		r.Usual = min(max(r.Usual, h.Usual.FailureRate()), (1-recoveredPart)*r.Harmed)
	}
	return r
}

// Add returns the test with the work that a colour has reported since. Queues move between the colours, so the
// messages of both count.
func (r Recovery) Add(c Counts, color sdk.Color) Recovery {
	colors := []sdk.Color{color}
	if r.Of == messages {
		colors = sdk.Colors[:]
	}
	s := c.series[r.Subject]
	if s == nil || r.Harmed == 0 {
		return r
	}
	perBad, perGood := math.Log(r.Usual/r.Harmed), math.Log((1-r.Usual)/(1-r.Harmed))
	for r.Until = max(r.Until, c.completeUntil-windowSlots); r.Until < c.completeUntil; r.Until++ {
		var work stats.Counts
		for _, color := range colors {
			work = work.Plus(countBad(s.bySlot(color, storedScope(r.HasOuter, r.HasDelivery))[r.Until], r.Limit))
		}
		r.Evidence = max(0, min(r.Evidence, recoveryEvidence)+float64(work.Bad)*perBad+float64(work.Total-work.Bad)*perGood)
	}
	return r
}

// IsShown reports whether enough good work has followed the harm.
func (r Recovery) IsShown() bool { return r.Harmed == 0 || r.Evidence >= recoveryEvidence }
