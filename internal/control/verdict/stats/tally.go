package stats

import (
	"math"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Tally is a number of bad events among requests, in the periods of an [outcome.Tally].
type Tally struct{ Earlier, Settled, Recent Counts }

// NewTally pairs bad events with their requests.
func NewTally(bad, total outcome.Tally) Tally {
	counts := func(bad, total int64) Counts { return Counts{min(bad, total), total} }
	return Tally{counts(bad.Earlier, total.Earlier), counts(bad.Settled, total.Settled), counts(bad.Recent, total.Recent)}
}

// Step returns the requests since the last change of the share.
func (t Tally) Step() Counts { return t.Settled.Plus(t.Recent) }

// All returns the requests of all steps.
func (t Tally) All() Counts { return t.Earlier.Plus(t.Step()) }

const (
	// TallyMargin is the part of bad requests that a [TallyTest] always tolerates.
	TallyMargin = 0.01
	// suspiciousTally is above [Suspicious], because totals do not limit the evidence of a burst.
	suspiciousTally = 7.0
)

// TallyTest is the test of totals. Totals have no intervals, so it finds only large differences.
//
// Both colours are compared in the same step. Proof rests on the settled part of the step: the old code has
// reported those seconds too, so an outage behind both shows on both. The difference must last into the
// recent part, so a burst proves nothing. A rare operation may add the evidence of earlier steps.
type TallyTest struct {
	Ratio, Margin, Threshold float64 // as in [Sequential]
	MinExcess                float64 // the part of bad requests must grow by this much
	IsBlocked                bool    // failing retries keep new messages back
}

// Tolerated returns the old code's requests with as many bad ones as the new code may have.
func (t TallyTest) Tolerated(old Counts) Counts {
	rate := old.Rate()
	rate = t.Ratio * rate / (1 - rate + t.Ratio*rate)
	old.Bad = int64(math.Round(min(1, rate+(1-rate)*TallyMargin+t.Margin) * float64(old.Total)))
	return old
}

// Exceeds reports whether the new code has more bad requests than tolerated.
func (t TallyTest) Exceeds(is, was Counts) bool {
	return is.Rate() > t.Tolerated(was).Rate() && is.Rate() >= was.Rate()+t.MinExcess
}

// Evidence returns the evidence that the new code is worse than tolerated.
func (t TallyTest) Evidence(is, was Counts) float64 {
	if !t.Exceeds(is, was) {
		return 0
	}
	return is.EvidenceAgainst(t.Tolerated(was))
}

// Evaluate compares the new code with the old code's requests in the step, and with all of them.
func (t TallyTest) Evaluate(is Tally, wasInStep, wasInAll Counts) (isSuspect, isProven bool) {
	lasts := t.Exceeds(is.Recent, wasInStep) && is.Recent.Rate() >= is.Settled.Rate()/2
	if !lasts && is.Recent.Total > 0 {
		return false, false
	}
	reaches := func(inStep Counts, threshold float64) bool {
		e := t.Evidence(inStep, wasInStep)
		if e >= Noticeable { // the step confirms the earlier ones
			e = max(e, t.Evidence(is.Earlier.Plus(inStep), wasInAll))
		}
		return e >= threshold
	}
	continues := lasts || t.IsBlocked
	isRepeated := continues || t.Exceeds(is.Earlier, wasInAll)
	mayProve := isRepeated && is.Earlier.Bad+is.Settled.Bad >= MinEvents
	if mayProve && reaches(is.Settled, t.Threshold) {
		return true, true
	}
	return reaches(is.Step(), suspiciousTally) || t.Evidence(is.Recent, wasInStep) >= t.Threshold, false
}
