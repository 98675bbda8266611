package decide

import (
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
)

// basis is what a signal was compared with. The values are bits.
type basis int

const (
	present        basis = 1 << iota
	retestablePast       // a runner can give the old code such work again
	otherPast
)

// rule is a row of the table. An empty condition matches everything.
type rule struct {
	from    compare.Level // this level or a higher one
	harm    compare.Harm
	cause   compare.Cause
	consent compare.Consent
	basis   basis
	origin  compare.Origin

	state  compare.State
	retest finding.Symptom
}

const (
	fault = compare.Breakage | compare.Slowness
	mild  = compare.Slowness | compare.Shift
	past  = retestablePast | otherPast
)

// table gives each signal its state. The first row that matches applies. A weak signal matches none, and is [compare.Ignored].
var table = []rule{
	// A bystander never convicts the code. The later rows ask about a difference that only the new colour has.
	{from: compare.Suspect, origin: compare.Bystander, consent: compare.Accepted | compare.Intended, state: compare.Note},
	{from: compare.Suspect, origin: compare.Bystander, basis: past, harm: mild, state: compare.Note},
	{from: compare.Proven, origin: compare.Bystander, harm: fault, cause: compare.Code, state: compare.Different},

	// A neighbour has troubles of its own, so a mere suspicion stops nothing. A blocked queue may never give the proof.
	{from: compare.Proven, origin: compare.Neighbor, harm: compare.Breakage, cause: compare.Code, state: compare.Worse},
	{from: compare.Likely, origin: compare.Neighbor, harm: compare.Breakage, cause: compare.Code, consent: compare.Undeclared, state: compare.Undecided},
	{from: compare.Suspect, origin: compare.Neighbor, state: compare.Note},

	// Only a proven fault without another cause convicts the code.
	{from: compare.Proven, harm: fault, cause: compare.Code, consent: compare.Undeclared | compare.Accepted, state: compare.Worse},

	// Declared and harmless differences stop nothing.
	{from: compare.Suspect, consent: compare.Accepted | compare.Intended, state: compare.Note},
	{from: compare.Suspect, harm: compare.Growth | compare.Masked | compare.Unrelated, state: compare.Note},

	// A few hosts or users are the cause. A retest would add nothing.
	{from: compare.Suspect, cause: compare.Local, harm: mild, state: compare.Note},
	{from: compare.Likely, cause: compare.Local, state: compare.Different},
	{from: compare.Suspect, cause: compare.Local, state: compare.Undecided},

	// Against the past, an outage or a busy machine looks like a fault. A retest compares the same seconds.
	{from: compare.Likely, basis: retestablePast, harm: mild, state: compare.Note, retest: finding.Slowness},
	{from: compare.Suspect, basis: past, harm: mild, state: compare.Note},
	{from: compare.Plain, basis: retestablePast, state: compare.Undecided, retest: finding.Failures},

	// More requests will show whether hosts or users are the cause.
	{from: compare.Suspect, cause: compare.Possible, state: compare.Undecided},

	// The difference is real, and more requests will not convict the code.
	{from: compare.Likely, basis: otherPast, state: compare.Different},
	{from: compare.Proven, state: compare.Different},

	{from: compare.Suspect, state: compare.Undecided},
}

// applyTable returns the state of a signal, and the symptom for which it needs a retest, or 0.
func applyTable(s *compare.Signal, hasRunner bool) (state compare.State, retest finding.Symptom) {
	b := otherPast
	if !s.IsAgainstPast {
		b = present
	} else if hasRunner && s.FollowsShare {
		b = retestablePast
	}
	for _, r := range table {
		if r.matches(s, b) {
			return r.state, r.retest
		}
	}
	return compare.Ignored, 0
}

func (r rule) matches(e *compare.Signal, b basis) bool {
	return e.Level >= r.from &&
		allows(r.harm, e.Harm) &&
		allows(r.cause, e.Cause) &&
		allows(r.consent, e.Consent) &&
		allows(r.origin, e.Origin) &&
		allows(r.basis, b)
}

func allows[T ~int](set, value T) bool { return set == 0 || set&value != 0 }
