// Package backoff computes the delays between the attempts of an operation that keeps failing.
package backoff

import (
	"math/rand/v2"
	"time"
)

// Policy describes an exponential backoff: the delay starts at First and doubles up to Max.
type Policy struct {
	First, Max time.Duration
	// Jitter replaces each delay with a random one between its half and its full length, so that
	// processes that fail together do not retry together.
	Jitter bool
}

// Delay returns the delay after a failure that follows the given number of earlier failures.
// Without jitter, Delay(0) is First.
func (p Policy) Delay(earlierFailures int) time.Duration {
	d := p.Max
	if n := max(earlierFailures, 0); p.First <= p.Max>>n {
		d = p.First << n
	}
	if half := d / 2; p.Jitter && half > 0 {
		return half + rand.N(half)
	}
	return d
}

// Start returns a sequence of delays that begins with First.
func (p Policy) Start() Sequence { return Sequence{policy: p} }

// Sequence counts the failures of one retry loop. It is not safe for concurrent use.
type Sequence struct {
	policy   Policy
	failures int
}

// Next records a failure and returns the delay before the next attempt.
func (s *Sequence) Next() time.Duration {
	s.failures++
	return s.policy.Delay(s.failures - 1)
}

// Reset starts the sequence again. Call it after a success.
func (s *Sequence) Reset() { s.failures = 0 }
