package response

import "github.com/bluegreen-go/bluegreen/internal/control/response/ramp"

// fallBack gives a colour that seems to fail the share with which it would begin now. Failures that return with
// the same share need its load, so a second fallback would only hide them.
func (d *decider) fallBack() Action {
	isUsedUp := d.state.Attempts.Fallbacks >= maxAttempts || d.hasLeftThisShare()
	if isUsedUp || !d.mayChangeShare() {
		return Action{}
	}
	first := d.pace().secondStart()[0]
	if d.Phase == Ramp {
		first = append(d.pace().rampStart(d.firstStep()), d.firstStep())[0]
	}
	if !ramp.IsWellBelow(d.ColorOnTrial(), first, d.Share) || d.awaitsWitness() {
		return Action{}
	}
	d.state.Attempts.Fallbacks++
	d.state.Attempts.LeftShare = d.Share
	return d.enter(InFallback{d.newMove(first)}, Event{Kind: Moved, Color: d.ColorOnTrial(), Reason: textFallBack.New()})
}

// next ends a fallback that has not convicted the new code.
func (m InFallback) next(d *decider) Action {
	if a, hasYielded := d.yieldToOperator(); hasYielded {
		return a
	}
	switch {
	case m.hasFailed(d.Input):
		return m.awaitPublish(d, Code)
	case d.awaitsVerdict():
		return Action{}
	case d.isSuspect():
		return d.ask(textWorseAtFirstStep.New())
	}
	return m.resume(d, Code, textSuspicionPassed.New())
}
