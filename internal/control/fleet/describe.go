package fleet

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textSubjectAndDetail = message.Declare("blocker.about", "%s %s")
	textMoreBlockers     = message.Declare("blocker.more", "and %d more")
)

// Describe returns the text of [Blocker.String] in the form that the panel translates.
func Describe(b Blocker) message.Message {
	detail := b.Message()
	b.Detail = ""
	head := b.String() // ends with the kind, which is a code in all languages
	if detail.IsZero() {
		return message.Text(head)
	}
	return textSubjectAndDetail.New(head, detail)
}

// DescribeEach returns the texts of the first blockers, and then the number of the others.
func DescribeEach(blockers []Blocker, limit int) (parts []message.Message) {
	for _, b := range blockers[:min(len(blockers), limit)] {
		parts = append(parts, Describe(b))
	}
	if more := len(blockers) - len(parts); more > 0 {
		parts = append(parts, textMoreBlockers.New(more))
	}
	return parts
}

// DescribeAll returns the text of [Summarize] in the form that the panel translates.
func DescribeAll(blockers []Blocker) message.Message {
	return message.Join(DescribeEach(blockers, maxBlockersInSummary)...)
}

// WithDetail returns a copy of a blocker with another detail.
func WithDetail(b Blocker, detail message.Message) Blocker {
	return NewBlocker(sdk.Identity{Service: b.Service, Color: b.Color, Host: b.Host, PID: b.PID, Boot: b.Boot}, b.Kind, detail)
}
