package message

import (
	"errors"
	"strings"
)

var concatenationFormat = Declare("concatenation", "%s%s")

// Concat returns the messages as one, without a separator.
func Concat(messages ...Message) Message { return joinMessages(concatenationFormat, messages) }

// messageError is an error whose text is a message.
type messageError struct {
	text  Message
	cause error
}

func (e *messageError) Error() string    { return e.text.String() }
func (e *messageError) Unwrap() error    { return e.cause }
func (e *messageError) Message() Message { return e.text }

// Error returns an error with the text of a message. It wraps cause, which may be nil.
func Error(text Message, cause error) error { return &messageError{text, cause} }

// OfError returns the text of an error as a message. The parts that come from an error with the method Message keep
// their codes, also if that error is wrapped.
func OfError(err error) Message {
	text := err.Error()
	for inner := err; inner != nil; inner = errors.Unwrap(inner) {
		coded, isCoded := inner.(interface{ Message() Message })
		if !isCoded {
			continue
		}
		m := coded.Message()
		if before, after, isPart := strings.Cut(text, m.String()); isPart {
			return Concat(Text(before), m, Text(after))
		}
	}
	return Text(text)
}
