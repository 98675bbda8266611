package run

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/response"
)

// askOrAccept returns the state after a question of the gate health, or after an operator has accepted it.
func askOrAccept(s State, in Input, refuse refuseFunc) (State, error) {
	switch {
	case in == inputAsk && (s.Status == Running || s.Status == Holding):
		s.Status, s.IsAsking = Waiting, true
	case in == Continue && s.Status == Waiting:
		s.Status, s.IsAsking, s.Why = Running, false, ""
	default:
		return refuse("the release is %s", s.Status)
	}
	return s, nil
}

// questionsInLog returns the findings of the open question, and those that operators have accepted for the code
// that is deployed now. Version 0.3.0 keeps them only there.
func (r *Record) questionsInLog() (s response.State) {
	for _, c := range r.Log {
		switch {
		case c.Status == Aborted:
			s = s.AfterAbort()
		case c.Input == inputAsk:
			s.Asked = strings.Split(c.Asked, "\n")
		case c.Input == Continue:
			s = s.AfterAcceptance()
		}
	}
	return s
}

// IsReasonAVerdict reports whether [State.Why] is a verdict of the gate health.
func (r *Record) IsReasonAVerdict() bool {
	return r.State.Why != "" && slices.ContainsFunc(r.Log, func(c Change) bool {
		isFromEarlierVersion := c.HealthState == "" && c.Health != "" && strings.HasSuffix(c.Why, c.Health)
		return c.Why == r.State.Why && (c.Input == inputAsk || c.Input == GateBad && (c.HealthState == gate.Worse || isFromEarlierVersion))
	})
}

// IsReasonShownBy reports whether the present verdict says what [State.Why] says, with newer figures. h may be nil.
func (r *Record) IsReasonShownBy(h *gate.Health) bool {
	return h != nil && r.IsReasonAVerdict() && (h.State == gate.Worse || h.State == gate.Different && r.State.IsAsking)
}
