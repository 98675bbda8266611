package stats

import "math"

// Some requests are no worse than others within this ratio and this margin, however many show the difference.
const worseRatio, worseMargin = 1.25, 0.02

// EvidenceOfWorse returns the evidence that some requests fare worse than others, by an amount that matters.
func EvidenceOfWorse(own, other Counts) float64 {
	if own.Rate() <= toleratedRate(other) {
		return 0
	}
	return own.EvidenceAgainst(other)
}

// ConfirmsWorse reports whether some requests are clearly beyond the tolerance. [EvidenceOfWorse] only speaks against
// equal rates, and becomes certain by chance if it is asked again and again during a long outage.
func ConfirmsWorse(own, other Counts) bool {
	other.Bad = int64(math.Round(toleratedRate(other) * float64(other.Total)))
	return own.EvidenceAgainst(other) >= Suspicious
}

func toleratedRate(other Counts) float64 { return min(1, worseRatio*other.Rate()+worseMargin) }

// AccountsFor reports whether the bad requests of a called service are enough to explain those of its caller. The
// two counts cover different seconds, so half of them suffice.
func AccountsFor(cause, effect int64) bool { return 2*cause >= effect }
