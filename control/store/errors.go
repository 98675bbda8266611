package store

import "github.com/bluegreen-go/bluegreen/control/store/internal/model"

// Errors for use with errors.Is.
var (
	ErrNotFound = model.ErrNotFound
	ErrExists   = model.ErrExists
	// ErrRevoked means that the certificate is not valid any more.
	ErrRevoked = model.ErrRevoked
	// ErrFenced is returned to a release runner after a newer runner, or an operator, has
	// published.
	ErrFenced = model.ErrFenced
	// ErrNotDrained means that a colour has no certificate, or cannot get one because it is not
	// out.
	ErrNotDrained = model.ErrNotDrained
)

// Rule names the rule that forbids a step.
//
// Underlying type: string.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.Rule].
type Rule = model.Rule

// The rules of every publish (see the package documentation), and the rule for the order of the
// steps.
const (
	S1    = model.RuleS1
	S2    = model.RuleS2
	S3    = model.RuleS3
	Order = model.RuleStepOrder // the step does not fit the current state of the channel
)

// RuleError reports a refused step. Nothing was published.
//
// Fields: Rule, Channel, Detail.
//
// Methods: Error, Message.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.RuleError].
type RuleError = model.RuleError

// WaitError reports a wait that ended without success, and lists the blockers.
//
// Fields: Channel, What, Revision, After, Holds, Cause.
//
// Methods: Error, Message, Unwrap.
//
// See [github.com/bluegreen-go/bluegreen/control/store/internal/model.WaitError].
type WaitError = model.WaitError
