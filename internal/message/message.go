// Package message represents a text for operators as a stable code with arguments. A translation
// depends on the code only, so the English text can be reworded.
//
// A package declares each kind of message once, and creates messages from it:
//
//	var tooFew = Declare("blocker.too-few", "%d of %d processes")
//
//	m := tooFew.New(1, 2)
//
// Services link this package. It imports only the standard library, has no translations, and does no work at the start.
package message

import (
	"fmt"
	"slices"
	"strings"
)

// Message is a text for operators. It is immutable, and messages with the same content are equal
// under ==. The zero Message is the empty text.
type Message struct {
	code string
	text string
	args string // the result of encodeArgs; a slice would not be comparable
}

// Text returns a message without a code. It is the same in every language.
func Text(text string) Message { return Message{text: text} }

// Code returns the code of the message. It is empty for the result of [Text].
func (m Message) Code() string { return m.code }

// String returns the English text.
func (m Message) String() string { return m.text }

// Strings returns the English text of each message, or nil if there is none.
func Strings(messages []Message) (texts []string) {
	for _, m := range messages {
		texts = append(texts, m.text)
	}
	return texts
}

// SortedSet sorts messages by their English text, in place, and removes those that repeat a text.
func SortedSet(messages []Message) []Message {
	slices.SortStableFunc(messages, func(a, b Message) int { return strings.Compare(a.text, b.text) })
	return slices.CompactFunc(messages, func(a, b Message) bool { return a.text == b.text })
}

// IsZero reports whether m is the zero Message.
func (m Message) IsZero() bool { return m == Message{} }

// Translate returns the text in another language. formats maps codes to formats for [fmt.Sprintf],
// which get every argument as a translated string: they use only %s and %[n]s. If formats lacks the
// code, Translate returns the English text and false.
func (m Message) Translate(formats map[string]string) (text string, ok bool) {
	m = m.Whole()
	format, ok := formats[m.code]
	if !ok {
		return m.text, false
	}
	var args []any
	for _, arg := range m.Args() {
		translated, _ := arg.Translate(formats)
		args = append(args, translated)
	}
	return fmt.Sprintf(format, args...), true
}

var (
	blueFormat  = Declare("blue", "blue")
	greenFormat = Declare("green", "green")
	commaFormat = Declare("enumeration", "%s, %s")
)

// Color returns the name of a colour as a message. color is an sdk.Color, which this package cannot import.
func Color(color fmt.Stringer) Message {
	switch name := color.String(); name {
	case blueFormat.English:
		return blueFormat.New()
	case greenFormat.English:
		return greenFormat.New()
	default:
		return Text(name)
	}
}

// Join returns the messages as one, separated by semicolons. It skips zero messages.
func Join(messages ...Message) Message { return joinMessages(Semicolon, messages) }

// JoinWithCommas is like [Join], but separates the messages by commas.
func JoinWithCommas(messages ...Message) Message { return joinMessages(commaFormat, messages) }

// JoinWith is like [Join], for a format that takes two messages.
func JoinWith(pair Format, messages ...Message) Message { return joinMessages(pair, messages) }

func joinMessages(pair Format, messages []Message) (joined Message) {
	if len(messages) > 2 { // in halves, because each level of nesting is encoded again
		half := len(messages) / 2
		messages = []Message{joinMessages(pair, messages[:half]), joinMessages(pair, messages[half:])}
	}
	for _, m := range messages {
		switch {
		case joined.IsZero():
			joined = m
		case !m.IsZero():
			joined = pair.New(joined, m)
		}
	}
	return joined
}

// Redact returns the message after hide has edited its text. If hide changes the text, the result has no code, because
// the arguments would still contain the hidden part.
func (m Message) Redact(hide func(string) string) Message {
	if hidden := hide(m.text); hidden != m.text {
		return Text(hidden)
	}
	return m
}
