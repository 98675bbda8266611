// Package exit defines the exit codes of the command, and the errors that select them.
package exit

import (
	"errors"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The exit codes. [CodeDescriptions] describes them for users.
const (
	OK             = 0
	Failed         = 1
	Usage          = 2
	Blocked        = 3
	Refused        = 4
	Conflict       = 5
	NotDrained     = 6
	ProblemsFound  = 7
	ProxyOutdated  = 8
	ReleaseRunning = 9
	NeedsOperator  = 10
	ReleaseGivenUp = 11
	AllRestarted   = 12
)

// CodeDescriptions contains the descriptions in the help and in docs/cli.md, by code.
var CodeDescriptions = []string{
	OK:             "success; for `status`, the release is completed",
	Failed:         "error, for example: Nacos is unreachable, or a document cannot be read",
	Usage:          "invalid command line",
	Blocked:        "the command timed out; the output lists the blockers",
	Refused:        "a rule forbids the step; nothing was published",
	Conflict:       "another change was published at the same time, or a later job has passed this one; check it before you run the command again",
	NotDrained:     "the colour is not drained, or its drain certificate was revoked",
	ProblemsFound:  "lint, check-traces or notify test has found a problem",
	ProxyOutdated:  "the change is published, but the --on-publish command failed, or the proxy is out of date or cannot be checked",
	ReleaseRunning: "the release is running",
	NeedsOperator:  "the release needs an operator: it is waiting, paused, failed or aborted, no process runs it, or this command has rolled it back after an abort",
	ReleaseGivenUp: "the release was given up or rolled back: all processes have the old code",
	AllRestarted:   "`batch next`: all processes have restarted",
}

// Errors that set the exit code of a command that has printed its result.
var (
	ErrProblemsFound  = errors.New("the check has found problems")
	ErrProxyOutdated  = errors.New("the change is published, but the proxy may have the old traffic split")
	errReleaseRunning = errors.New("the release is still running")
	ErrNeedsOperator  = errors.New("the release waits for an operator")
	ErrReleaseGivenUp = errors.New("the release was given up")
	ErrAllRestarted   = errors.New("no process is left to restart")
)

// Code returns the exit code for the result of a command.
func Code(err error) int {
	switch {
	case err == nil:
		return OK
	case hasErrorType[usageError](err):
		return Usage
	case errors.Is(err, ErrProblemsFound):
		return ProblemsFound
	case errors.Is(err, ErrProxyOutdated):
		return ProxyOutdated
	case errors.Is(err, errReleaseRunning):
		return ReleaseRunning
	case errors.Is(err, ErrNeedsOperator):
		return NeedsOperator
	case errors.Is(err, ErrReleaseGivenUp):
		return ReleaseGivenUp
	case errors.Is(err, ErrAllRestarted):
		return AllRestarted
	case errors.Is(err, sdk.ErrConflict):
		return Conflict
	case hasErrorType[*store.WaitError](err), errors.Is(err, store.ErrLaneInUse):
		return Blocked
	case hasErrorType[*transition.RuleError](err), hasErrorType[refusedError](err), errors.Is(err, record.ErrIllegal), errors.Is(err, record.ErrRuns),
		errors.Is(err, store.ErrLaneNotRemovable), errors.Is(err, store.ErrListInUse), errors.Is(err, store.ErrOutdated), errors.Is(err, release.ErrUnchanged):
		return Refused
	case errors.Is(err, store.ErrNotDrained), errors.Is(err, store.ErrRevoked):
		return NotDrained
	}
	return Failed
}

func hasErrorType[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// HasPrintedResult reports whether a command with this exit code has printed its result.
func HasPrintedResult(code int) bool {
	switch code {
	case ProblemsFound, ProxyOutdated, ReleaseRunning, NeedsOperator, ReleaseGivenUp, AllRestarted:
		return true
	}
	return false
}

// Message returns the text that explains an exit code other than 0, or "" if the result of the
// command explains it. A release that runs or waits for an operator is a result, not an error.
func Message(err error) string {
	switch Code(err) {
	case ProblemsFound, AllRestarted:
		return ""
	case ReleaseRunning, NeedsOperator, ReleaseGivenUp:
		if hasErrorType[releaseStateError](err) {
			return ""
		}
		return err.Error() + "\n"
	case Usage:
		return "error: " + err.Error() + "\nsee bluegreen --help\n"
	}
	return "error: " + err.Error() + "\n"
}
