package render

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
)

// The marks of a service in the call graph. Each is a CSS class and the key of a text.
const (
	markFails    = "fails"
	markWorse    = "worse"    // in another way, such as slower
	markAffected = "affected" // it passes on the fault of a service that it calls
)

// markedFailureRatio is the part of calls that must fail, in addition to the usual part, to mark a service without a verdict.
const markedFailureRatio = 0.1

// markFaults returns the marks by service. The verdict has precedence. The failed calls also show an outage
// of both colours.
func markFaults(c *state.Channel) map[string]string {
	marks := map[string]string{}
	for i, service := range c.Doc.Services {
		if usual := state.ZeroIfNaN(baselineOf(c, i+1).FailureRatio); c.Calls.FailureRatio(service) >= usual+markedFailureRatio {
			marks[service] = markFails
		}
	}
	for pair := range c.Calls {
		if marks[pair[0]] != "" && hasNoProcess(c, pair[1]) { // a call without an instance is not counted
			marks[pair[1]] = markFails
		}
		_, isMutual := c.Calls[[2]string{pair[1], pair[0]}]
		if marks[pair[0]] != "" && marks[pair[1]] != "" && !isMutual {
			marks[pair[0]] = markAffected
		}
	}
	if c.Board == nil || c.Board.Health == nil {
		return marks
	}
	for _, f := range slices.Backward(c.Board.Health.Findings) { // the cause is first
		switch {
		case f.State != verdict.Worse && !f.IsBrokenInBoth():
		case f.IsPassedOn:
			marks[f.Service] = markAffected
		case f.Measure == "" && f.Limit == 0:
			marks[f.Service] = markFails
		default:
			marks[f.Service] = markWorse
		}
	}
	return marks
}

// hasNoProcess reports whether no process of a service reports on a colour that has a share.
func hasNoProcess(c *state.Channel, service string) bool {
	return c.Board != nil && c.Board.Unreadable.IsZero() && !slices.ContainsFunc(c.Board.Processes, func(p store.Process) bool {
		return p.Service == service && c.Doc.Share.Of(p.Color) > 0
	})
}
