// Package portion divides queues and shards between the old and the new code. Processes of different
// versions must get the same result, so the formula must not change.
package portion

// Of returns how many of n units the new code gets for its part, from 0 to 1. The result is rounded down, but
// any part above 0 gets one unit.
func Of(n int, part float64) int {
	switch {
	case n <= 0 || part <= 0:
		return 0
	case part >= 1:
		return n
	}
	const roundingError = 1e-9
	return max(1, min(n-1, int(float64(part*float64(n))+roundingError)))
}
