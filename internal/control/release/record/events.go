package record

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// StepEvent returns the event of a change in a step, if the response has not caused it.
func StepEvent(s plan.Step) response.Event {
	return response.Event{Kind: response.EventKind(s.Kind), Color: s.Color, Share: s.Share}
}

// EventOfReason returns the event of the change that has given the state its reason; zero if there is none.
func (r *Record) EventOfReason() response.Event {
	for _, c := range slices.Backward(r.Log) {
		if c.Why.String() == r.State.Why && !c.Why.IsZero() {
			return c.Event
		}
	}
	return response.Event{}
}

// withEvent returns a change of the present step with its event, and with a reason that the record can store.
func (r *Record) withEvent(c Change) Change {
	if c.Input == Fail && r.State.route() == witnessing {
		c.Event = r.failedWitness(c)
		c.Why = c.Event.Message()
	}
	if given := c.Event; given.Kind == "" {
		c.Event = StepEvent(r.Step())
		c.Event.Cause = given.Cause
	}
	c.Why = storableReason(c.Why)
	if c.Why.String() != c.Event.Sentence() {
		c.Event.Reason = message.Message{}
	}
	return c
}
