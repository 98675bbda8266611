package stats

// Some requests are no worse than others within this ratio and this margin, however many show the difference.
const worseRatio, worseMargin = 1.25, 0.02

// EvidenceOfWorse returns the evidence that some requests fare worse than others, by an amount that matters.
func EvidenceOfWorse(own, other Counts) float64 {
	if own.Rate() <= worseRatio*other.Rate()+worseMargin {
		return 0
	}
	return own.EvidenceAgainst(other)
}
