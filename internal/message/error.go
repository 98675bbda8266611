package message

import (
	"errors"
	"fmt"
	"strings"
)

var concatenationFormat = Declare("concatenation", "%s%s")

// Concat returns the messages as one, without a separator.
func Concat(messages ...Message) Message { return joinMessages(concatenationFormat, messages) }

// coded is a value, often an error, that has its text as a message.
type coded interface{ Message() Message }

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

// sentinelError is an error with a fixed text.
type sentinelError Format

func (e *sentinelError) Error() string    { return e.English }
func (e *sentinelError) Message() Message { return Message{code: e.Code, text: e.English} }

// DeclareError is like [errors.New] for an error with a code. See [Declare] for the arguments.
func DeclareError(code, english string) error { return &sentinelError{code, english} }

// formatError is an error that creates its message only on demand, because most errors are never translated.
type formatError struct {
	format    Format
	args      []any
	formatted error
}

// NewError returns an error like [fmt.Errorf], which also has a message. The format may contain %w.
func (f Format) NewError(args ...any) error {
	return &formatError{f, args, fmt.Errorf(f.English, args...)}
}

func (e *formatError) Error() string { return e.formatted.Error() }

func (e *formatError) Unwrap() error {
	if _, wrapsSeveral := e.formatted.(interface{ Unwrap() []error }); wrapsSeveral {
		return e.formatted
	}
	return errors.Unwrap(e.formatted)
}

func (e *formatError) Message() Message {
	if m := e.format.New(e.args...); m.text == e.Error() {
		return m
	}
	return Text(e.Error()) // an argument has changed
}

// OfError returns the text of an error as a message. The parts that come from an error with the method Message keep
// their codes, also if that error is wrapped or joined.
func OfError(err error) Message {
	var parts []Message
	rest := err.Error()
	var visit func(error)
	visit = func(err error) {
		if c, isCoded := err.(coded); isCoded {
			m := c.Message()
			if before, after, isPart := strings.Cut(rest, m.String()); isPart {
				parts, rest = append(parts, Text(before), m), after
				return
			}
		}
		if joined, isJoined := err.(interface{ Unwrap() []error }); isJoined {
			for _, inner := range joined.Unwrap() {
				visit(inner)
			}
		} else if inner := errors.Unwrap(err); inner != nil {
			visit(inner)
		}
	}
	visit(err)
	return Concat(append(parts, Text(rest))...)
}
