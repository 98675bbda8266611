// Package transition computes the next document of a channel, and validates a change between two
// documents. Its functions do no I/O and do not change their arguments.
//
// A function that returns the next document does not check whether it may be published yet. [Check]
// and the waits of an operation do that.
package transition

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// NextRevision returns a copy of the document with the next revision and no author.
func NextRevision(cur *sdk.Channel) *sdk.Channel {
	next := cur.Clone()
	next.Revision++
	next.Publish = sdk.PublishInfo{}
	return next
}

// ValidateDocument returns next, or an error if next is not a valid document.
func ValidateDocument(next *sdk.Channel) (*sdk.Channel, error) {
	if err := next.Validate(); err != nil {
		return nil, NewRuleError(RuleS1, next, err)
	}
	return next, nil
}

// CheckActive returns an error unless the channel is active and the colour is blue or green.
func CheckActive(cur *sdk.Channel, color sdk.Color) error {
	if color != sdk.Blue && color != sdk.Green {
		return NewRuleError(RuleStepOrder, cur, textColorRequired.NewError())
	}
	if !cur.IsActive() {
		return NewRuleError(RuleStepOrder, cur, textActivateFirst.NewError(cur.State))
	}
	return nil
}

// CheckOtherColorIsFull returns an error unless the other colour is full. Otherwise messages without a
// colour and jobs would have no process after color has left.
func CheckOtherColorIsFull(cur *sdk.Channel, color sdk.Color) error {
	other := color.Other()
	if cur.Stage.Of(other) != sdk.Full {
		return NewRuleError(RuleS1, cur, textPromoteOtherFirst.NewError(message.Color(other), cur.Stage.Of(other), message.Color(color)))
	}
	return nil
}

// Activate returns the document that starts a release: both colours are full, with shares 1:1.
// From then on each request stays on one colour. Nothing else changes for calls.
func Activate(cur *sdk.Channel, release sdk.Release) (*sdk.Channel, error) {
	if cur.IsActive() {
		return nil, NewRuleError(RuleStepOrder, cur, textAlreadyActive.NewError())
	}
	next := NextRevision(cur)
	next.State, next.Release, next.Passes = sdk.Active, release, nil
	next.Stage, next.Share = sdk.Both(sdk.Full), sdk.Both(1)
	return ValidateDocument(next)
}

// RegisterColor returns the document in which a colour comes in: its instances are enabled in the
// registry, and it has no share yet.
func RegisterColor(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := CheckActive(cur, color); err != nil {
		return nil, err
	}
	if cur.Stage.Of(color) != sdk.Out {
		return nil, NewRuleError(RuleStepOrder, cur, textAlreadyAtStage.NewError(message.Color(color), cur.Stage.Of(color)))
	}
	next := NextRevision(cur)
	next.Stage = next.Stage.With(color, sdk.Registered)
	return ValidateDocument(next)
}

// SetShare returns the document with new shares. A colour that gets a share must be registered;
// SetShare raises it to consuming.
func SetShare(cur *sdk.Channel, share sdk.PerColor[int]) (*sdk.Channel, error) {
	if err := CheckActive(cur, sdk.Blue); err != nil {
		return nil, err
	}
	next := NextRevision(cur)
	next.Share = share
	for _, c := range sdk.Colors {
		switch stage := cur.Stage.Of(c); {
		case share.Of(c) <= 0:
		case stage == sdk.Out:
			return nil, NewRuleError(RuleS1, cur, textOpenBeforeShare.NewError(message.Color(c)))
		case stage == sdk.Registered:
			next.Stage = next.Stage.With(c, sdk.Consuming)
		}
	}
	return ValidateDocument(next)
}

// Promote returns the document that raises a colour from consuming to full.
func Promote(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := CheckActive(cur, color); err != nil {
		return nil, err
	}
	switch cur.Stage.Of(color) {
	case sdk.Full:
		return nil, NewRuleError(RuleStepOrder, cur, textAlreadyFull.NewError(message.Color(color)))
	case sdk.Consuming:
	default:
		return nil, NewRuleError(RuleStepOrder, cur, textShareBeforePromote.NewError(message.Color(color), cur.Stage.Of(color)))
	}
	next := NextRevision(cur)
	next.Stage = next.Stage.With(color, sdk.Full)
	return ValidateDocument(next)
}

// withZeroShare sets the share of a colour to 0, and that of the other colour to at least 1.
func withZeroShare(share sdk.PerColor[int], color sdk.Color) sdk.PerColor[int] {
	other := color.Other()
	return share.With(color, 0).With(other, max(1, share.Of(other)))
}

// StopNewRequests returns the document of the first step of a close: no new request is decided for the
// colour.
func StopNewRequests(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := CheckActive(cur, color); err != nil {
		return nil, err
	}
	if err := CheckOtherColorIsFull(cur, color); err != nil {
		return nil, err
	}
	if cur.Share.Of(color) == 0 {
		return nil, NewRuleError(RuleStepOrder, cur, textNoShare.NewError(message.Color(color)))
	}
	next := RemoveGuestsOfColor(cur, color)
	next.Share = withZeroShare(cur.Share, color)
	return ValidateDocument(next)
}

// MoveConsumersAndJobs returns the document of the second step of a close: the other colour takes over the
// consumer groups and jobs of the colour.
func MoveConsumersAndJobs(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := CheckActive(cur, color); err != nil {
		return nil, err
	}
	if err := CheckOtherColorIsFull(cur, color); err != nil {
		return nil, err
	}
	if cur.Share.Of(color) != 0 {
		return nil, NewRuleError(RuleStepOrder, cur, textStillHasShare.NewError(message.Color(color), cur.Share.Of(color)))
	}
	if cur.Stage.Of(color) <= sdk.Registered {
		return nil, NewRuleError(RuleStepOrder, cur, textAlreadyAtStage.NewError(message.Color(color), cur.Stage.Of(color)))
	}
	next := NextRevision(cur)
	next.Stage = next.Stage.With(color, sdk.Registered)
	return ValidateDocument(next)
}

// TakeOut returns the document of the third step of a close: the instances of the colour are
// disabled in the registry.
func TakeOut(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := CheckActive(cur, color); err != nil {
		return nil, err
	}
	if err := CheckOtherColorIsFull(cur, color); err != nil {
		return nil, err
	}
	if cur.Stage.Of(color) != sdk.Registered {
		return nil, NewRuleError(RuleStepOrder, cur, textMustBeRegistered.NewError(message.Color(color), cur.Stage.Of(color)))
	}
	next := NextRevision(cur)
	next.Stage = next.Stage.With(color, sdk.Out)
	return ValidateDocument(next)
}

// BeginAbort returns the document of the first step of an abort. In one publish, the colour loses
// its share, its consumer groups and its jobs. The other colour becomes full if it is not.
func BeginAbort(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := CheckActive(cur, color); err != nil {
		return nil, err
	}
	if other := color.Other(); cur.Stage.Of(other) == sdk.Out {
		return nil, NewRuleError(RuleS2, cur, textOtherIsOut.NewError(message.Color(other), message.Color(color)))
	}
	next := RemoveGuestsOfColor(cur, color)
	next.Share = withZeroShare(cur.Share, color)
	next.Stage = next.Stage.With(color, min(cur.Stage.Of(color), sdk.Registered)).With(color.Other(), sdk.Full)
	return ValidateDocument(next)
}

// Suspend returns the document in which a colour is as it was after its opening: it has no share, consumer groups or jobs,
// but keeps its guests and its broadcast messages. The other colour becomes full.
func Suspend(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	aborted, err := BeginAbort(cur, color)
	if err != nil {
		return nil, err
	}
	next := NextRevision(cur)
	next.Share, next.Stage, next.Standby = aborted.Share, aborted.Stage, color
	next.Drains = next.Drains.With(color.Other(), sdk.Drain{})
	return ValidateDocument(next)
}

// AbortImmediately returns a document that does both steps of an abort in one publish. Requests that
// are in flight on the colour continue as cross-colour calls.
func AbortImmediately(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	next, err := BeginAbort(cur, color)
	if err != nil {
		return nil, err
	}
	next.Stage = next.Stage.With(color, sdk.Out)
	return ValidateDocument(next)
}

// EqualizeShares returns the document that ends the work of a release: both colours are full, with
// shares 1:1.
func EqualizeShares(cur *sdk.Channel) (*sdk.Channel, error) {
	if err := CheckActive(cur, sdk.Blue); err != nil {
		return nil, err
	}
	for _, c := range sdk.Colors {
		if stage := cur.Stage.Of(c); stage < sdk.Consuming {
			return nil, NewRuleError(RuleStepOrder, cur, textOpenAndShareFirst.NewError(message.Color(c), stage))
		}
	}
	next := NextRevision(cur)
	next.Stage, next.Share = sdk.Both(sdk.Full), sdk.Both(1)
	return ValidateDocument(next)
}

// Deactivate returns the document that ends a release. Requests do not stay on one colour any
// more.
func Deactivate(cur *sdk.Channel) (*sdk.Channel, error) {
	if err := CheckActive(cur, sdk.Blue); err != nil {
		return nil, err
	}
	if cur.Stage != sdk.Both(sdk.Full) || cur.Share.Blue != cur.Share.Green {
		return nil, NewRuleError(RuleStepOrder, cur, textNotBalanced.NewError(cur.Stage.Blue, cur.Stage.Green, cur.Share.Blue, cur.Share.Green))
	}
	next := NextRevision(cur)
	next.State, next.Passes, next.Versions = sdk.Idle, nil, nil
	return ValidateDocument(next)
}

// RequestReports returns the document with the same rules and a new revision. It makes every process
// report its current counters.
func RequestReports(cur *sdk.Channel) (*sdk.Channel, error) {
	return ValidateDocument(NextRevision(cur))
}

// Republish returns the same document as [RequestReports], with a revision higher than above. It repairs a
// backend that was restored from an old backup.
func Republish(cur *sdk.Channel, above int64) (*sdk.Channel, error) {
	next := NextRevision(cur)
	next.Revision = max(next.Revision, above+1)
	return ValidateDocument(next)
}

// SetColorToZero returns the document that takes the share, consumer groups and jobs from a colour, as
// [BeginAbort] does, and keeps its share at 0. Documents with another share for the colour are
// invalid until [LiftZero]. SetColorToZero is pure.
func SetColorToZero(cur *sdk.Channel, zero sdk.Zero) (*sdk.Channel, error) {
	if other := cur.Zero; other != nil && other.Color != zero.Color {
		return nil, NewRuleError(RuleStepOrder, cur, textOneZeroOnly.NewError(other))
	}
	next, err := BeginAbort(cur, zero.Color)
	if err != nil {
		return nil, err
	}
	next.Zero = &zero
	return ValidateDocument(next)
}

// LiftZero returns the document in which the colour at zero may have a share again. It does not set a
// share. It is pure.
func LiftZero(cur *sdk.Channel) (*sdk.Channel, error) {
	if cur.Zero == nil {
		return nil, NewRuleError(RuleStepOrder, cur, textNoZero.NewError())
	}
	next := NextRevision(cur)
	next.Zero = nil
	if color := cur.Zero.Color; cur.Stage.Of(color) != sdk.Out {
		next.Drains = next.Drains.With(color, sdk.Drain{})
	}
	return ValidateDocument(next)
}
