package run

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/plan"
)

// operatorActions lists what an operator can do with a release that waits or has stopped.
var operatorActions = []struct {
	input  Input
	effect string
}{
	{Continue, "to continue"},
	{Retry, "to try again"},
	{Abort, "to return to the old code"},
	{GiveUp, "to end with the old code"},
	{Rollback, "to deploy the old code again"},
}

// suggestOperatorAction returns what an operator can do after a change, and the inputs that the text names. It
// returns nothing if the release needs no operator, or has changed again since.
func suggestOperatorAction(rec *Record, c Change, possible func(*Record) []Input) (text string, inputs []string) {
	switch {
	case c.Revision != rec.Log[len(rec.Log)-1].Revision:
		return "", nil
	case c.Status == Waiting, c.Status == Failed, c.Status == Aborted, c.isBlockedAbort():
	case c.IsLastChanceToAbort && !rec.Step().Manual && slices.Contains(possible(rec), Abort):
		return fmt.Sprintf("if the new code is bad, run \"bluegreen %s %s\" now", Abort, rec.Channel), []string{string(Abort)}
	default:
		return "", nil
	}
	var commands []string
	legal := possible(rec)
	for _, choice := range operatorActions {
		if slices.Contains(legal, choice.input) {
			inputs = append(inputs, string(choice.input))
			commands = append(commands, fmt.Sprintf("\"bluegreen %s %s\" %s", choice.input, rec.Channel, choice.effect))
		}
	}
	if c.isBlockedAbort() {
		return strings.Join(append([]string{"remove the cause (a runner then continues the abort; without one, repeat your command)"}, commands...), ", or run "), inputs
	}
	if len(commands) == 0 {
		return "", nil
	}
	first := "find the cause"
	switch step := rec.Step(); {
	case c.Status == Waiting && step.Kind == plan.Person && step.Phase != plan.Verifying:
		first = step.String()
	case c.Status == Waiting:
		first = "check the services"
	}
	return fmt.Sprintf("%s, then run %s", first, strings.Join(commands, ", or ")), inputs
}
