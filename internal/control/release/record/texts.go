package record

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

// A record has its reasons and verdicts in English, because all versions read those. In addition, it keeps each of them
// as a message with codes, so that the panel can translate it. Earlier versions drop the messages.

// Limits of [train.Texts].
const (
	maxTexts     = 60
	maxTextBytes = 4 * MaxReasonSize
)

// MessageOf returns a stored reason or verdict in the form that the panel translates. The result has no code for the
// text of an operator, and for a text that an earlier version has stored.
func (r *Record) MessageOf(text string) message.Message {
	for _, m := range slices.Backward(r.train.Texts) {
		if full := m.String(); full == text || len(full) > MaxReasonSize && TruncateReason(full) == text {
			return m.Message
		}
	}
	return message.Text(text)
}

// ReasonOf is like [Record.MessageOf], and also finds a reason in the events of the log.
func (r *Record) ReasonOf(why string) message.Message {
	for _, c := range slices.Backward(r.Log) {
		if c.Why == why && c.Event.Reason.String() == why && why != "" {
			return c.Event.Reason
		}
	}
	return r.MessageOf(why)
}

// keepTexts stores messages for [Record.MessageOf]. It leaves out a message with a secret, which only its text would lose.
func (r *Record) keepTexts(messages ...message.Message) {
	for _, m := range messages {
		text := m.String()
		if m.Code() == "" || len(text) > maxTextBytes || secret.Hide(text) != text {
			continue
		}
		all := append(slices.DeleteFunc(slices.Clone(r.train.Texts), func(kept message.Coded) bool { return kept.String() == text }), m.Coded())
		r.train.Texts = all[max(0, len(all)-maxTexts):]
	}
}

// WithReason returns a change with a reason that the panel can translate.
func WithReason(c Change, why message.Message) Change {
	c.Why, c.whyText = why.String(), why
	return c
}
