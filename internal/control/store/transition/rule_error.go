package transition

import (
	"fmt"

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
	Detail  string

	detail error // Detail with its codes
}

// Error returns the channel and the reason.
func (e *RuleError) Error() string { return fmt.Sprintf("channel %s: %s", e.Channel, e.Detail) }

// Message returns the text of the error in the form that the panel translates.
func (e *RuleError) Message() message.Message {
	detail := message.Text(e.Detail)
	if e.detail != nil {
		detail = message.OfError(e.detail).OrText(e.Detail)
	}
	return textRefused.New(e.Channel, detail)
}

// NewRuleError returns a [*RuleError] with the text of detail. It does not wrap detail.
func NewRuleError(rule Rule, ch *sdk.Channel, detail error) error {
	return &RuleError{Rule: rule, Channel: ch.Name, Detail: detail.Error(), detail: detail}
}

var textRefused = message.Declare("store.refused", "channel %s: %s")
