// Package retest decides when the old code gets a share again. While the new code has all requests, it
// can only be compared with the old code's past, and an outage or a busy machine looks like a fault. A
// retest compares both over the same seconds.
//
// The package has no I/O and no clock. The runner and the simulation of releases both follow it.
package retest

import "time"

// The percentages of the requests that the old code gets.
const (
	// ForFailures is small, so that a fault that needs load remains.
	ForFailures = 15
	// ForSlowness gives both colours the same load.
	ForSlowness = 50
)

const (
	// MaxSuspicion is how long the new code may look worse without proof before an operator decides.
	MaxSuspicion = 5 * time.Minute
	// minDuration is the part of a retest that all processes must have reported.
	minDuration = 20 * time.Second
	// relapseTime is how long the new code carries the full load again after a retest for failures.
	relapseTime = 45 * time.Second
	// memory is how long a retest counts for later suspicions of its kind.
	memory = 30 * time.Minute
	// maxFailureRetests is the number of retests after which an operator decides on failures that return.
	maxFailureRetests = 2
)

// Schedule remembers the retests of one deployment. The zero Schedule has had none.
type Schedule struct {
	slownessEnd, failuresEnd time.Time
	failureRetests           int
}

// Action is the response to a suspicion.
type Action int

// The actions.
const (
	Continue Action = iota
	Begin           // give the old code the percentage
	Ask             // an operator decides: the new code fails only while it has all requests
)

// Decide returns the response to a verdict that asks for a retest with a percentage; 0: it asks for none.
func (s *Schedule) Decide(percent int, now time.Time) Action {
	switch {
	case percent == 0, percent == ForSlowness && now.Sub(s.slownessEnd) < memory:
		return Continue
	case percent == ForFailures && s.failureRetests >= maxFailureRetests && now.Sub(s.failuresEnd) < memory:
		return Ask
	}
	return Begin
}

// IsOver reports whether a retest has lasted long enough.
func IsOver(began, reportedUntil time.Time, looksWorse bool) bool {
	covered := reportedUntil.Sub(began)
	return covered >= minDuration && !looksWorse || covered >= MaxSuspicion
}

// RecordEnd records a retest that has not convicted the new code.
func (s *Schedule) RecordEnd(percent int, now time.Time) {
	if percent == ForSlowness {
		s.slownessEnd = now
		return
	}
	if now.Sub(s.failuresEnd) >= memory {
		s.failureRetests = 0
	}
	s.failuresEnd, s.failureRetests = now, s.failureRetests+1
}

// MustCover returns the time up to which all processes must have reported before the release continues.
// The reports must cover the last hold except for its last seconds, and the time of a relapse. holdEnd is
// zero if no hold has ended.
func (s *Schedule) MustCover(holdEnd time.Time, hold time.Duration) time.Time {
	const uncovered = 10 * time.Second
	if cover := holdEnd.Add(-min(hold/2, uncovered)); hold > 0 && cover.After(s.failuresEnd.Add(relapseTime)) {
		return cover
	}
	return s.failuresEnd.Add(relapseTime)
}
