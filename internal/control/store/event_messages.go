package store

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Message returns the text of the event in the form that the panel translates.
func (e Passed) Message() message.Message {
	if len(e.Forced) > 0 {
		return textForced.New(e.Channel, e.What, e.Revision, fleet.DescribeAll(e.Forced))
	}
	return textPassed.New(e.Channel, e.What, e.Revision, e.Processes, e.Took.Round(time.Millisecond))
}

// Message returns the text of the event in the form that the panel translates.
func (e Revoked) Message() message.Message {
	c := e.Certificate
	return textRevoked.New(c.Channel, message.Color(c.Color), fleet.DescribeAll(c.Revoked.Why))
}

// Message returns the text of the event in the form that the panel translates.
func (e Warned) Message() message.Message {
	if e.Channel == "" { // the warning is about another document
		return textWarning.New(e.Text)
	}
	return textChannelWarning.New(e.Channel, e.Text)
}
