package compare

// Judgement is the part of a [Signal] that the later stages set. It is zero until then.
type Judgement struct {
	// Package explain sets these. With a [Local] cause, it also gives the signal the name of that cause, so that one
	// decision covers all of its effects.
	Cause   Cause
	Consent Consent
	Origin  Origin
	Hosts   []string // of a local cause, sorted
	Users   int      // of a local cause

	// Package decide sets these.
	State      State
	IsPassedOn bool // the service calls another one with the same fault
}

// Cause says how far hosts or users explain a signal. The values are bits, so that a rule can name several.
type Cause int

// The causes.
const (
	// Code means that no other cause is known.
	Code Cause = 1 << iota
	// Partial means that a called service has sick hosts, but the caller fails more than they explain.
	Partial
	// Possible means that a few hosts or users stand out, which may be chance.
	Possible
	// Local means that the new code is not worse without a few hosts or users.
	Local
)

// Consent says whether a difference is declared. The values are bits.
type Consent int

// The kinds of consent.
const (
	// Undeclared means that neither the plan nor an operator knows the difference.
	Undeclared Consent = 1 << iota
	// Accepted holds until the code is proven worse.
	Accepted
	// Intended holds even then.
	Intended
)

// Origin says whether a signal can come from the changes of the release by calls or messages. The values are bits.
type Origin int

// The origins.
const (
	// Release means that the service has changed, or may be connected with one that has.
	Release Origin = 1 << iota
	// Bystander means that the service is a bystander, or only passes the fault of one on.
	Bystander
	// Neighbor means that the service has counted the work by the colour of its sender, see [RunForNeighbors].
	Neighbor
)

// State is the weight of a finding in the verdict.
type State int

// The states, in ascending order.
const (
	// Ignored appears only as the cause or the effect of another finding.
	Ignored State = iota
	// Note is shown and stops nothing.
	Note
	// Undecided holds the share.
	Undecided
	// Different needs an operator's decision.
	Different
	// Worse convicts the new code.
	Worse
)
