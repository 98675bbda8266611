package actions

import (
	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

var (
	textPublished = message.Declare("operation.published", "revision %d is published")
	textBlocked   = message.Declare("operation.first-blocker", "the first blocker: %v")
	textCertified = message.Declare("operation.certified", "the drain of %s has ended")
	textPassed    = message.Declare("operation.passed", "all processes follow revision %d")
)

// describeProgress returns what an operation does after an event. last is the result for the event before.
func describeProgress(e store.Event, last message.Message) message.Message {
	var blockers []fleet.Blocker
	switch e := e.(type) {
	case store.Published:
		return textPublished.New(e.Revision)
	case store.Settling:
		return e.What
	case store.Certified:
		return textCertified.New(message.Color(e.Certificate.Color))
	case store.Passed:
		if len(e.Forced) == 0 {
			return textPassed.New(e.Revision)
		}
		return e.Message()
	case store.Warned:
		return e.Message()
	case store.Revoked:
		return e.Message()
	case store.Waiting:
		blockers = e.Holds
	case store.Progress:
		blockers = e.Holds
	case store.Restarted:
		blockers = e.Why
	}
	if len(blockers) == 0 {
		return last
	}
	return textBlocked.New(fleet.Explain(blockers[0]))
}
