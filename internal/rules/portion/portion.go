// Package portion divides queues, shards and loops between the old and the new code. Processes of different
// versions must get the same result, so the formula must not change.
package portion

const roundingError = 1e-9

// Of returns how many of n units the new code gets for its part, from 0 to 1. The result is rounded down, but
// any part above 0 gets one unit.
func Of(n int, part float64) int {
	switch {
	case n <= 0 || part <= 0:
		return 0
	case part >= 1:
		return n
	}
	return max(1, min(n-1, int(float64(part*float64(n))+roundingError)))
}

// IsWhole reports whether a part, from 0 to 1, amounts to at least one of n units.
func IsWhole(n int, part float64) bool { return float64(part*float64(n))+roundingError >= 1 }

// Joining returns how many of the new code's loops must run next to all old ones, so that they get a part of the
// work, from 0 to 1. The result is rounded down, but any part above 0 gets one loop.
func Joining(oldLoops, newLoops int, part float64) int {
	switch {
	case newLoops <= 0 || part <= 0:
		return 0
	case part >= 1:
		return newLoops
	}
	return max(1, int(min(float64(newLoops), float64(oldLoops)*part/(1-part)+roundingError)))
}
