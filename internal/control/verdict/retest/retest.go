// Package retest has the shares that the old code gets again. While the new code has all requests, it can only be
// compared with the old code's past, and an outage or a busy machine looks like a fault. A retest compares both over
// the same seconds. The verdict asks for one, and the response schedules it.
package retest

import "github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"

// The percentages of the requests that the old code gets.
const (
	// ForFailures is small, so that a fault that needs load remains.
	ForFailures = 15
	// ForLowTraffic replaces ForFailures below LowTraffic. The old code would need minutes to get enough requests.
	ForLowTraffic = 45
	// ForSlowness gives both colours the same load.
	ForSlowness = 50
)

// LowTraffic is a number of requests a second.
const LowTraffic = 4

// PercentFor returns the usual percentage for the retest of a symptom, or 0 without a symptom.
func PercentFor(s finding.Symptom) int {
	switch s {
	case finding.Failures:
		return ForFailures
	case finding.Slowness:
		return ForSlowness
	}
	return 0
}
