// Defect: dubbo-go v3.3.2 recovers the panic of a handler that it calls by reflection, and returns it
// as an ordinary error. Filters cannot tell it from a business error.
//
// Workaround: the error is recognised by its type, its origin or its text. The panic of a value that
// is itself an error, other than one of the runtime, stays hidden.
//
// Obsolete when: callLocalMethod returns an error of a type of its own.

package workaround

import (
	"runtime"
	"strings"

	"github.com/pkg/errors"
)

const (
	// recoveringFunction is the function of dubbo-go that turns panics into errors.
	recoveringFunction = "callLocalMethod"
	// unknownPanicText begins its error for a value that is neither an error nor a string.
	unknownPanicText = "invoke function error, unknow exception"
)

// IsRecoveredPanic reports whether dubbo-go has made an error from the panic of a handler.
func IsRecoveredPanic(err error) bool {
	switch e := err.(type) { //nolint:errorlint // a handler has returned an error that only wraps a panic
	case runtime.Error:
		return true
	case interface{ StackTrace() errors.StackTrace }:
		stack := e.StackTrace()
		return len(stack) > 0 && strings.Contains(runtime.FuncForPC(uintptr(stack[0])-1).Name(), recoveringFunction)
	}
	return strings.HasPrefix(err.Error(), unknownPanicText)
}
