package fleet

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textSubjectAndDetail = message.Declare("blocker.about", "%s %s")
	textMoreBlockers     = message.Declare("blocker.more", "and %d more")
)

// Describe returns the text of [Blocker.String] in the form that the panel translates.
func Describe(b Blocker) message.Message {
	detail := b.Message()
	if b.Detail = ""; detail.IsZero() {
		return message.Text(b.String())
	}
	return textSubjectAndDetail.New(strings.TrimSpace(b.String()), detail)
}

// DescribeAll returns the text of [Summarize] in the form that the panel translates.
func DescribeAll(blockers []Blocker) message.Message {
	var parts []message.Message
	for _, b := range blockers[:min(len(blockers), maxBlockersInSummary)] {
		parts = append(parts, Describe(b))
	}
	if more := len(blockers) - len(parts); more > 0 {
		parts = append(parts, textMoreBlockers.New(more))
	}
	return message.Join(parts...)
}

// WithDetail returns a copy of a blocker with another detail.
func WithDetail(b Blocker, detail message.Message) Blocker {
	return NewBlocker(sdk.Identity{Service: b.Service, Color: b.Color, Host: b.Host, PID: b.PID, Boot: b.Boot}, b.Kind, detail)
}
