package fleet

import "github.com/bluegreen-go/bluegreen/internal/message"

var (
	textSubjectAndDetail = message.Declare("blocker.about", "%s %s")
	textMoreBlockers     = message.Declare("blocker.more", "and %d more")
)

// Describe returns the text of [Blocker.String] as a message.
func Describe(b Blocker) message.Message {
	detail := b.Detail
	b.Detail = message.Message{}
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

// DescribeAll returns the text of [Summarize] as a message.
func DescribeAll(blockers []Blocker) message.Message {
	return message.Join(DescribeEach(blockers, maxBlockersInSummary)...)
}
