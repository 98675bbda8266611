package exit

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// AsUsageError marks err as caused by an invalid command line.
func AsUsageError(err error) error { return usageError{err} }

// Usagef formats an error about an invalid command line.
func Usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

type refusedError struct{ error }

func (e refusedError) Unwrap() error { return e.error }

// AsRefusedError marks err as a refusal: the present state does not allow the step.
func AsRefusedError(err error) error { return refusedError{err} }

type blockedError struct {
	text    string
	waitErr *store.WaitError
}

func (e blockedError) Error() string { return e.text }
func (e blockedError) Unwrap() error { return e.waitErr }

// NewBlockedError returns an error with the given text for a wait that has timed out. It wraps wait, so
// that JSON and YAML output list the blockers.
func NewBlockedError(text string, wait *store.WaitError) error { return blockedError{text, wait} }
