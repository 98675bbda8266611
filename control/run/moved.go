package run

import (
	"fmt"
	"slices"
	"strings"
)

// WithDecidedOn sets the revision of the release that an operator saw when deciding on the input to
// [Runner.Submit] or [Runner.Override]. Both return a [MovedError] if the release has changed since.
// Pause, Abort and Rollback are refused only if something other than the normal progress of the steps has
// changed it.
func WithDecidedOn(revision int64) Option {
	return optionFunc(func(r *Runner) { r.expectedRevision = revision })
}

// MovedError reports that an input was refused because it was decided on an earlier revision of the
// release, see [WithDecidedOn].
type MovedError struct {
	Channel string
	At      int64    // the revision that the decision was based on
	Since   []Change // the changes after it, as far as the log contains them
}

// Error lists the changes since the decision.
func (e *MovedError) Error() string {
	texts := make([]string, len(e.Since))
	for i, c := range e.Since {
		texts[i] = c.String()
	}
	return fmt.Sprintf("release of %s has changed since revision %d: %s", e.Channel, e.At, strings.Join(texts, "; "))
}

// checkExpectedRevision returns a [MovedError] if the input was decided on another revision than the record's.
// If at is 0, it accepts any revision.
func (r *Record) checkExpectedRevision(at int64, in Input) error {
	if at == 0 || at == r.Revision {
		return nil
	}
	var since []Change
	for _, c := range r.Log {
		if c.Revision > at {
			since = append(since, c)
		}
	}
	byItself := len(since) > 0 && !slices.ContainsFunc(since, func(c Change) bool {
		return c.Input != Done && c.Input != Elapsed && c.Input != Fail && c.Input != Shift
	})
	if byItself && (in == Pause || in == Abort || in == Rollback) { // they still mean the same one step later, and must not come too late
		return nil
	}
	return &MovedError{Channel: r.Channel, At: at, Since: since}
}
