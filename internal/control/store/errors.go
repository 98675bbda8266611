package store

import (
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/barrier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Errors for use with errors.Is.
var (
	ErrNotFound = message.Declare("store.no-channel", "no such channel").NewError()
	ErrExists   = message.Declare("store.channel-exists", "the channel already exists").NewError()
	// ErrRevoked means that the certificate is not valid any more.
	ErrRevoked = message.Declare("store.certificate-revoked", "the drain certificate is revoked").NewError()
	// ErrFenced is returned to a release runner after a newer runner, or an operator, has
	// published.
	ErrFenced = message.Declare("store.fenced", "a newer runner or an operator controls the release").NewError()
	// ErrNotDrained means that a colour has no certificate, or cannot get one because it is not
	// out.
	ErrNotDrained = message.Declare("store.not-drained", "the colour is not drained").NewError()
)

// WaitError reports a wait that ended without success, and lists the blockers.
type WaitError struct {
	Channel  string
	What     message.Message
	Revision int64
	After    time.Duration
	Holds    []fleet.Blocker
	Cause    error // why the wait ended, if it did not exceed its limit
}

// maxBlockersInText keeps the error text readable if there are many blockers. Holds has all of them.
const maxBlockersInText = 12

// Error returns the condition of the wait and its blockers, one per line.
func (e *WaitError) Error() string { return e.Message().String() }

var (
	textWaited    = message.Declare("wait.failed", "channel %s: waited %s for %s at revision %d")
	textWithCause = message.Declare("wait.with-cause", "%s (%s)")
)

// IndentedLines joins messages as the items of a list; see [message.JoinWith].
var IndentedLines = message.Declare("wait.with-line", "%s\n  %s")

// Message returns the text of the error in the form that the panel translates.
func (e *WaitError) Message() message.Message {
	text := textWaited.New(e.Channel, e.After.Round(time.Millisecond), e.What, e.Revision)
	if e.Cause != nil {
		text = textWithCause.New(text, message.OfError(e.Cause))
	}
	if len(e.Holds) == 0 {
		return text
	}
	return IndentedLines.New(text, message.JoinWith(IndentedLines, fleet.DescribeEach(e.Holds, maxBlockersInText)...))
}

// Unwrap returns the reason why the wait ended, or nil if it exceeded its limit.
func (e *WaitError) Unwrap() error { return e.Cause }

// NotDrainedError reports a colour that was not drained within the limit, and lists the work that
// is left.
type NotDrainedError struct {
	Channel string
	Color   sdk.Color
	State   message.Message // the stage of the colour, or that it is out without a certificate
	After   time.Duration
	Holds   []fleet.Blocker
}

// Error returns the state of the colour and its blockers, one per line.
func (e *NotDrainedError) Error() string {
	summary := fmt.Sprintf("channel %s: timed out after %s, colour %s is %s: %v", e.Channel, e.After.Round(time.Second), e.Color, e.State, ErrNotDrained)
	return barrier.ErrorText(summary, nil, e.Holds, maxBlockersInText)
}

// Unwrap returns [ErrNotDrained].
func (e *NotDrainedError) Unwrap() error { return ErrNotDrained }

// newRevokedError returns an error that wraps [ErrRevoked], with the work that has revoked the certificate.
func newRevokedError(channel string, color sdk.Color, why []fleet.Blocker) error {
	return textRevokedByWork.NewError(channel, message.Color(color), ErrRevoked, fleet.DescribeAll(why))
}

// newRefusal returns a [*RuleError] with the findings that refuse a step, or nil if there are none.
func newRefusal(ch *sdk.Channel, found preflight.Findings) error {
	switch refusals := found.With(preflight.Refuse); {
	case len(refusals) == 0:
		return nil
	case refusals.AreCausedBy(preflight.OtherRelease):
		return transition.NewRuleError(transition.RuleS3, ch, message.Error(refusals.Message(), nil))
	default:
		return transition.NewRuleError(transition.RuleStepOrder, ch, message.Error(refusals.Message(), nil))
	}
}
