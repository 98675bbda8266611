package documents

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
)

// CodedStep returns the step that has published the document: the note without the operator's reason.
func (e Entry) CodedStep() message.Message {
	if _, isCoded := e.reasonAfterStep(); isCoded {
		return e.Step.Message
	}
	step, _ := reader.SplitNote(e.Note)
	return step
}

// CodedNote returns the whole note with its codes.
func (e Entry) CodedNote() message.Message {
	switch reason, isCoded := e.reasonAfterStep(); {
	case !isCoded:
		return reader.Note(e.Note)
	case e.Note == e.Step.String():
		return e.Step.Message
	default:
		return message.WithReason.New(e.Step, reason)
	}
}

// reasonAfterStep returns the rest of the note. isCoded is false if the entry has no step, because a version up to 0.10.0
// has written the history last, or if an operator has edited the note since.
func (e Entry) reasonAfterStep() (reason string, isCoded bool) {
	reason, hasReason := strings.CutPrefix(e.Note, e.Step.String()+": ")
	return reason, e.Step.Code() != "" && (hasReason || e.Note == e.Step.String())
}
