package exit

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// releaseStateError is an error that stands for the state of a release and sets the exit code. The
// command has already printed the state.
type releaseStateError struct{ error }

func (e releaseStateError) Unwrap() error { return e.error }

// ErrorForRelease returns nil if the release is completed. Otherwise the error stands for its state.
// problem is the reason why the release cannot continue by itself, or nil.
func ErrorForRelease(rec *record.Record, problem error) error {
	reason := errReleaseRunning
	switch status := rec.State.Status; {
	case status == record.Completed:
		return nil
	case status == record.GivenUp:
		reason = ErrReleaseGivenUp
	case problem != nil, WaitsForOperator(status):
		reason = ErrNeedsOperator
	}
	return releaseStateError{fmt.Errorf("channel %s: %w: its status is %s", rec.Channel, reason, rec.State.Status)}
}

// ErrorForOwnRollback returns the error of a runner whose release has rolled back by itself. It has the exit code of an
// abort, and also wraps [ErrReleaseGivenUp].
func ErrorForOwnRollback(rec *record.Record) error {
	return releaseStateError{fmt.Errorf("channel %s: %w after an abort; %w to fix the code", rec.Channel, ErrReleaseGivenUp, ErrNeedsOperator)}
}

// WaitsForOperator reports whether a release with this status continues only after a command.
func WaitsForOperator(s record.Status) bool {
	return s == record.Waiting || s == record.Paused || s == record.Failed || s == record.Aborted
}

// ErrorForUnstoppedCode returns the error of an abort or a rollback that could not stop all new code.
func ErrorForUnstoppedCode(rec *record.Record) error {
	return releaseStateError{fmt.Errorf("channel %s: %w: %s", rec.Channel, ErrNeedsOperator, rec.RemainingWorkText())}
}
