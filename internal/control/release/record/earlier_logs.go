package record

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file reads the log of a stored record that a version up to 0.5.0 has written. Such a log has only sentences.

// restoreEvents gives each change without an event the one that its sentences describe.
func (r *Record) restoreEvents() {
	if !slices.ContainsFunc(r.Log, func(c Change) bool { return c.Event.Kind == "" }) {
		return
	}
	steps := map[string]plan.Step{}
	for _, s := range slices.Concat(r.machine.Steps(State{}.on(restoringReversed)), r.plan.Rollback(), r.plan.Return(true), r.machine.steps) {
		steps[s.String()] = s
	}
	for i := range r.Log {
		c := &r.Log[i]
		if c.Event.Kind != "" {
			continue
		}
		c.Event = cmp.Or(parseEvent(*c, r.First()), StepEvent(steps[c.Step]))
		if c.Input == GateBad && c.HealthState == "" && !c.Health.IsZero() && strings.HasSuffix(c.Why.String(), c.Health.String()) {
			c.HealthState = verdict.Worse
		}
	}
}

// causesInSentences has the words by which a sentence names its cause. The first match counts.
var causesInSentences = []struct {
	words string
	cause response.Cause
}{
	{"so the cause is outside the release", response.Outside},
	{"promote repeats the step", response.Load},
	{"fails with the code that works on", response.Processes},
	{"both colours run the same code", response.Processes},
	{"promote accepts the harm", response.Unknown},
}

// parseEvent returns the event of the response in a change, or the zero Event.
func parseEvent(c Change, first sdk.Color) (e response.Event) {
	switch {
	case c.Input == Witness:
		return response.Event{Kind: response.Called, Cause: response.Unknown, Color: first.Other()}
	case c.Input == Dismiss, c.Input == Fail && strings.Contains(c.Why.String(), "the old code has not come back as a witness"):
		return response.Event{Kind: response.Dismissed, Cause: response.OldCode, Color: first.Other()}
	case c.Input == Ask:
		e = response.Event{Kind: response.Asked, Reason: message.Text(strings.TrimPrefix(c.Why.String(), response.QuestionPrefix))}
	case c.Input == Shift:
		e = parseShift(c.Why.String())
	}
	for _, known := range causesInSentences {
		if e.Kind != "" && strings.Contains(c.Why.String(), known.words) {
			e.Cause = cmp.Or(e.Cause, known.cause)
		}
	}
	return e
}

var shiftPattern = regexp.MustCompile(`(?s)^(.*): (blue|green) gets (\d{1,3}(?:\.\d+)?)%$`)

// parseShift reads a sentence such as "load test: green gets 60%". It returns the zero Event for any other text.
func parseShift(sentence string) response.Event {
	const whole = 1_000_000
	m := shiftPattern.FindStringSubmatch(sentence)
	if m == nil {
		return response.Event{}
	}
	color, _ := sdk.ParseColor(m[2]) // the pattern has checked both
	percent, _ := strconv.ParseFloat(m[3], 64)
	part := min(whole, int(math.Round(percent*whole/100)))
	e := response.Event{Kind: response.Moved, Color: color, Share: sdk.Both(whole-part).With(color, part), Reason: message.Text(m[1])}
	if m[1] == "the harm has ended" {
		e.Kind = response.Resumed
	}
	for kind, words := range response.ApproachSentences {
		if m[1] == words {
			e.Kind = kind
			e.Reason = message.Message{}
		} else if reason, isRepeated := strings.CutSuffix(m[1], "; "+words); isRepeated && reason != "" {
			e.Kind = kind
			e.Reason = message.Text(reason)
		}
	}
	return e
}

// questionsInLog returns the findings of the open question, and those that operators have accepted for the code
// that is deployed now. Version 0.3.0 keeps them only there.
func (r *Record) questionsInLog() (s monitor.State) {
	for _, c := range r.Log {
		switch {
		case c.Status == Aborted:
			s.EndAbort()
		case c.Input == Ask:
			s.Asked = strings.Split(c.Asked, "\n")
		case c.Input == Continue:
			s.Accept()
		}
	}
	return s
}
