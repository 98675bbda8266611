package fleet

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textSubjectAndDetail = message.Declare("blocker.about", "%s %s")
	textMoreBlockers     = message.Declare("blocker.more", "and %d more")
	textNotUpdated       = message.Declare("blocker.not-updated", "%s on %s has not updated its instance lists, consumer groups or jobs yet (%v)")
	textNoReport         = message.Declare("blocker.no-report", "%s on %s sends no report: %v")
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

// DescribeBriefly is like [Describe], but leaves out what an operator does not need: the revision of a process, and
// its boot ID unless the remedy has that as an argument.
func DescribeBriefly(b Blocker) message.Message {
	if b.Kind == KindMissing || b.Service == "" {
		return Describe(b)
	}
	head := b.Service + "/" + b.Color.String()
	if b.Boot != "" {
		head += fmt.Sprintf(" %s:%d", b.Host, b.PID)
	}
	switch {
	case b.Detail.IsZero(), b.Detail.Code() == msgAtRevision.Code:
		return message.Text(head + " " + string(b.Kind))
	case b.Kind == KindDown: // the detail continues the sentence
		return textSubjectAndDetail.New(head, b.Detail)
	}
	return textSubjectAndDetail.New(head+" "+string(b.Kind), b.Detail)
}

// SummarizeBriefly is like [Summarize], with the texts of [DescribeBriefly].
func SummarizeBriefly(blockers []Blocker) string {
	var parts []message.Message
	for _, b := range blockers[:min(len(blockers), maxBlockersInSummary)] {
		parts = append(parts, DescribeBriefly(b))
	}
	if more := len(blockers) - len(parts); more > 0 {
		parts = append(parts, textMoreBlockers.New(more))
	}
	return message.Join(parts...).String()
}

// Explain is like [DescribeBriefly], for a text that stands alone. It replaces the kinds that need the manual by a sentence.
func Explain(b Blocker) message.Message {
	subject, host := b.Service, fmt.Sprintf("%s:%d", b.Host, b.PID)
	if b.Color != sdk.Neutral {
		subject += "/" + b.Color.String()
	}
	switch {
	case b.Boot == "" || b.Detail.IsZero():
	case b.Kind == KindBlind:
		return textNotUpdated.New(subject, host, b.Detail)
	case b.Kind == KindMissing:
		return textNoReport.New(subject, host, b.Detail)
	}
	return DescribeBriefly(b)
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
