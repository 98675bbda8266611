package record

import "github.com/bluegreen-go/bluegreen/internal/message"

var statusTexts = map[Status]message.Format{
	Running:   message.Declare("status.running", "running"),
	Holding:   message.Declare("status.holding", "holding"),
	Waiting:   message.Declare("status.waiting", "waiting"),
	Paused:    message.Declare("status.paused", "paused"),
	Failed:    message.Declare("status.failed", "failed"),
	Aborting:  message.Declare("status.aborting", "aborting"),
	Aborted:   message.Declare("status.aborted", "aborted"),
	Completed: message.Declare("status.completed", "completed"),
	GivenUp:   message.Declare("status.given-up", "given-up"),
}

var (
	textStatusRolledBack = message.Declare("status.rolled-back", "rolled back")
	textStatusAbandoned  = message.Declare("status.abandoned", "abandoned")
	textStatusInRollback = message.Declare("status.in-rollback", "%s in its rollback")
)

// Message returns the name of the status. A status of a later version has no code.
func (s Status) Message() message.Message {
	if text, isKnown := statusTexts[s]; isKnown {
		return text.New()
	}
	return message.Text(string(s))
}

// statusMessage returns the status in words for an operator. It tells a rollback from a release.
func (s State) statusMessage() message.Message {
	switch {
	case s.IsAbandoned:
		return textStatusAbandoned.New()
	case s.IsRollback() && s.Over():
		return textStatusRolledBack.New()
	case s.IsRollback():
		return textStatusInRollback.New(s.Status.Message())
	}
	return s.Status.Message()
}

// StatusText returns the status in English words for an operator. It tells a rollback from a release.
func (s State) StatusText() string { return s.statusMessage().String() }
