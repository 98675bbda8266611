package transition

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Rule names the rule that forbids a step.
type Rule string

// The rules of every publish (see the package documentation), and the rule for the order of the
// steps.
const (
	RuleS1        Rule = "S1"
	RuleS2        Rule = "S2"
	RuleS3        Rule = "S3"
	RuleStepOrder Rule = "order" // the step does not fit the current state of the channel
)

// RuleError reports a refused step. Nothing was published.
type RuleError struct {
	Rule    Rule
	Channel string
	Detail  message.Message
}

// Error returns the channel and the reason.
func (e *RuleError) Error() string { return e.Message().String() }

// Message returns the text of the error with its codes.
func (e *RuleError) Message() message.Message {
	return textRefused.New(e.Channel, e.Detail)
}

// NewRuleError returns a [*RuleError] with the text of detail. It does not wrap detail.
func NewRuleError(rule Rule, ch *sdk.Channel, detail error) error {
	return &RuleError{Rule: rule, Channel: ch.Name, Detail: message.OfError(detail)}
}

var textRefused = message.Declare("store.refused", "channel %s: %s")
