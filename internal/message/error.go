package message

import (
	"errors"
	"fmt"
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
	printable := Format{e.format.Code, strings.ReplaceAll(e.format.English, "%w", "%v")}
	return printable.New(e.args...).OrText(e.Error()) // an argument may have changed
}

// OfError returns the text of an error as a message. The parts that come from an error with the method Message keep
// their codes, also if that error is wrapped or joined.
func OfError(err error) Message {
	var parts []Message
	rest := err.Error()
	var visit func(error)
	visit = func(err error) {
		if coded, isCoded := err.(interface{ Message() Message }); isCoded {
			m := coded.Message()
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
