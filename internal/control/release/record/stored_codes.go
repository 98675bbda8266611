package record

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

// The document has each reason and verdict in English. The codes are in one list, [train.Texts]. This file writes that
// list, and reads it.

// maxTexts is the length of [train.Texts].
const maxTexts = 60

// collectCodes returns the newest reasons and verdicts that have codes, each once. It leaves out a message with a
// secret, and a reason that its event stores.
func (r *Record) collectCodes() (texts []message.Coded) {
	add := func(m message.Message) {
		m = m.Whole()
		isNeeded := m.Code() != "" && len(texts) < maxTexts && !slices.Contains(texts, m.Coded())
		if text := m.String(); isNeeded && len(text) <= maxWholeReasonSize && secret.Hide(text) == text {
			texts = append(texts, m.Coded())
		}
	}
	if r.EventOfReason().Reason.IsZero() {
		add(r.Reason())
	}
	for _, c := range slices.Backward(r.Log) {
		add(c.Health)
		if c.Event.Reason.IsZero() {
			add(c.Why)
		}
	}
	slices.Reverse(texts)
	return texts
}

// restoreCodes gives the reasons and verdicts of a parsed document their stored codes.
func (r *Record) restoreCodes(texts []message.Coded) {
	stored := map[string]message.Message{} // by the English text in the document
	add := func(m message.Message) {
		stored[m.String()] = m
		if len(m.String()) > MaxReasonSize {
			short := storableReason(m)
			stored[short.String()] = short
		}
	}
	restore := func(plain message.Message) message.Message { return cmp.Or(stored[plain.String()], plain) }
	for _, text := range texts {
		add(text.Message)
	}
	for i := range r.Log {
		c := &r.Log[i]
		if text := c.Event.Message(); text.Code() != "" {
			add(text)
		}
		c.Why, c.Health = restore(c.Why), restore(c.Health)
	}
	r.reason = restore(message.Text(r.State.Why))
}
