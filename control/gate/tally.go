package gate

import (
	"math"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// The test of totals. Totals have no intervals, so it finds only large differences, and it needs no history.
//
// Both colours are compared in the same step. Proof rests on the settled part of the step: the old code has
// reported those seconds too, so an outage behind both shows on both. The difference must last into the
// recent part, so a burst proves nothing. A rare operation may add the evidence of earlier steps.

// tallyCounts is a number of bad events among requests, in the periods of an [outcome.Tally].
type tallyCounts struct{ earlier, settled, recent requestCounts }

func newTallyCounts(bad, total outcome.Tally) tallyCounts {
	counts := func(bad, total int64) requestCounts { return requestCounts{min(bad, total), total} }
	return tallyCounts{counts(bad.Earlier, total.Earlier), counts(bad.Settled, total.Settled), counts(bad.Recent, total.Recent)}
}

func (t tallyCounts) step() requestCounts { return t.settled.plus(t.recent) }
func (t tallyCounts) all() requestCounts  { return t.earlier.plus(t.step()) }

const (
	// tallyMargin is the part of bad requests that the test always tolerates.
	tallyMargin = 0.01
	// minTallyEvents is the number of bad requests that proof needs.
	minTallyEvents = 4
	// Logarithms of likelihood ratios: for a suspicion, and for a step that confirms earlier ones.
	suspiciousTallyEvidence = 7.0
	confirmingTallyEvidence = 2.0
)

// tallyTest contains the parameters of the test.
type tallyTest struct {
	toleratedRatio, toleratedMargin float64 // as in [sequentialTest]
	minExcess                       float64 // the part of bad requests must grow by this much
	threshold                       float64
	isBlocked                       bool // failing retries keep new messages back
}

// tolerated returns the old code's requests with as many bad ones as the new code may have.
func (t tallyTest) tolerated(old requestCounts) requestCounts {
	rate := old.badRate()
	rate = t.toleratedRatio * rate / (1 - rate + t.toleratedRatio*rate)
	old.bad = int64(math.Round(min(1, rate+(1-rate)*tallyMargin+t.toleratedMargin) * float64(old.total)))
	return old
}

func (t tallyTest) exceeds(is, was requestCounts) bool {
	return is.badRate() > t.tolerated(was).badRate() && is.badRate() >= was.badRate()+t.minExcess
}

func (t tallyTest) evidence(is, was requestCounts) float64 {
	if !t.exceeds(is, was) {
		return 0
	}
	return is.evidenceAgainst(t.tolerated(was))
}

// evaluate compares the new code with the old code's requests in the step, and with all of them.
func (t tallyTest) evaluate(is tallyCounts, wasInStep, wasInAll requestCounts) (isSuspect, isProven bool) {
	lasts := t.exceeds(is.recent, wasInStep) && is.recent.badRate() >= is.settled.badRate()/2
	if !lasts && is.recent.total > 0 {
		return false, false
	}
	decides := func(inStep requestCounts, threshold float64) bool {
		e := t.evidence(inStep, wasInStep)
		return e >= threshold || e >= confirmingTallyEvidence && t.evidence(is.earlier.plus(inStep), wasInAll) >= threshold
	}
	isProven = (lasts || t.isBlocked || t.exceeds(is.earlier, wasInAll)) && is.earlier.bad+is.settled.bad >= minTallyEvents && decides(is.settled, t.threshold)
	return isProven || decides(is.step(), suspiciousTallyEvidence) || t.evidence(is.recent, wasInStep) >= t.threshold, isProven
}
