package registry

import (
	"time"

	delay "github.com/bluegreen-go/bluegreen/internal/jitter"
)

// AdviseJitter returns the smallest upper limit of the random write delay that protects the
// registry. With it, a change of the rules that affects all records causes more than
// maxWritesPerSecond writes in any second with a probability of at most 1 %. records is the number
// of registered records: one per service name and process.
//
// The result is a multiple of 100 ms and at most one day. It grows with records, and falls with
// maxWritesPerSecond. It is 0, no delay, if all records may be written within one second, or if
// maxWritesPerSecond is not above 0. If maxWritesPerSecond is below 1, the result instead keeps any
// two writes 1/maxWritesPerSecond seconds apart, with the same probability.
func AdviseJitter(records int, maxWritesPerSecond float64) time.Duration {
	return delay.Advise(records, maxWritesPerSecond)
}
