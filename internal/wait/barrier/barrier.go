// Package barrier waits until nothing blocks the next step of an operation. Releases, version sets
// and consumer group migrations use it between two publishes.
package barrier

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// Blocker is one reason why a wait is not over. String returns one line for the operator.
type Blocker interface {
	comparable
	fmt.Stringer
}

// Barrier describes a wait.
type Barrier[B Blocker] struct {
	// Check returns the current blockers. An error ends the wait.
	Check func(context.Context) ([]B, error)
	// Limit ends the wait at the first check after this time. With 0, there is exactly one check.
	Limit time.Duration
	// Elapsed returns the time that counts against Limit; nil: all time since the wait began.
	Elapsed func() time.Duration
	// Interval returns the pause before the next check.
	Interval func(State[B]) time.Duration
	// Blocked is called after each check that found blockers, and may be nil. An error ends the
	// wait and becomes its cause.
	Blocked func(State[B]) error
}

// State is the state of a wait after a check.
type State[B Blocker] struct {
	Blockers []B           // empty: the wait has passed
	Changed  bool          // the previous check found other blockers
	After    time.Duration // since the wait began
	Cause    error         // why the wait ended before its limit although there are blockers
}

// Wait checks until there are no blockers, the limit is exceeded, or ctx ends. It returns the last
// state. The error is that of Check.
func (b Barrier[B]) Wait(ctx context.Context) (s State[B], err error) {
	for began := time.Now(); ; {
		blockers, err := b.Check(ctx)
		s = State[B]{Blockers: blockers, Changed: !slices.Equal(blockers, s.Blockers), After: time.Since(began)}
		if err != nil || len(blockers) == 0 {
			return s, err
		}
		if b.Blocked != nil {
			s.Cause = b.Blocked(s)
		}
		elapsed := s.After
		if b.Elapsed != nil {
			elapsed = b.Elapsed()
		}
		if s.Cause != nil || elapsed >= b.Limit || !pause.For(ctx, b.Interval(s)) {
			s.After, s.Cause = time.Since(began), cmp.Or(context.Cause(ctx), s.Cause)
			return s, nil
		}
	}
}

// FixedInterval returns an Interval of fixed length.
func FixedInterval[B Blocker](d time.Duration) func(State[B]) time.Duration {
	return func(State[B]) time.Duration { return d }
}

// Describe returns a line for each blocker up to the limit, and one with the number of the others.
func Describe[B Blocker](blockers []B, limit int) (lines []string) {
	for i, b := range blockers {
		if i == limit {
			return append(lines, fmt.Sprintf("and %d more", len(blockers)-i))
		}
		lines = append(lines, b.String())
	}
	return lines
}

// ErrorText returns the text of a failed wait: the summary, the cause if there is one, and at most
// limit blockers, one per line.
func ErrorText[B Blocker](summary string, cause error, blockers []B, limit int) string {
	if cause != nil {
		summary += fmt.Sprintf(" (%v)", cause)
	}
	return strings.Join(append([]string{summary}, Describe(blockers, limit)...), "\n  ")
}
