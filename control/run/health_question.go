package run

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/gate"
)

// errNeedsDecision is wrapped by the error that interrupts a step for an operator's decision.
var errNeedsDecision = errors.New("the health gate needs a decision")

// maxAskedFindings limits the findings of one question. Further ones cause another question.
const maxAskedFindings = 50

// askOperator returns the error that makes the release wait for a decision on the findings of a verdict.
func (w *healthWatcher) askOperator(reason string, h *gate.Health) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.asked = nil
	for _, f := range h.Findings {
		if !slices.Contains(w.asked, f.Name) && len(w.asked) < maxAskedFindings {
			w.asked = append(w.asked, f.Name)
		}
	}
	return fmt.Errorf("%w: %s: %s; promote accepts %q", errNeedsDecision, reason, h.Findings[0], w.asked)
}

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

// acceptedFindings returns the names of the findings that operators have accepted for the code that is
// deployed now.
func (r *Record) acceptedFindings() (names []string) {
	asked := ""
	for _, c := range r.Log {
		switch {
		case c.Status == Aborted:
			names, asked = nil, ""
		case c.Input == inputAsk:
			asked = c.Asked
		case c.Input == Continue && asked != "":
			names, asked = append(names, strings.Split(asked, "\n")...), ""
		}
	}
	return names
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
