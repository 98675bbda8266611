package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Decide returns the next state and what the runner must do.
func Decide(s State, in Input) (State, Action) {
	d := &decider{Input: &in, state: s}
	d.record()
	// A snapshot has one action. Moving users comes before telling people, and harm by the release before that of
	// bystanders. A message that has to wait follows with a later snapshot.
	a := d.decide()
	if a.Kind == Stay && in.Phase != Unwatched {
		a = d.escalateHarm()
	}
	if a.Kind == Stay {
		a = d.tellOfCulprit()
	}
	if a.Kind == Stay {
		a = d.tellOfBystanders()
	}
	return d.state, a
}

// record adds to the state what later decisions must know of this input.
func (d *decider) record() {
	switch {
	case d.IsUnreadable, d.Phase == Unwatched:
		return
	case d.IsBeforeDrain(d.state):
		d.state.Carried = 0.5 // each half carries half of the traffic; any more is untested
		return
	case d.Phase == FirstDeployment:
		d.state.Attempts = Attempts{} // the code may be other code than before an abort, and gets all attempts again
	}
	if d.ExcusesHarm(d.state) { // the episode ends, so any further harm is news
		d.state.Told.Episode = time.Time{}
	}
	d.recordLateHarm()
	d.recordSharedHarm()
	d.recordCulprit()
	if d.state.takeAnswer(harmFinding) {
		d.state.endSearchForCause(d.Now)
	}
	d.recordLoad()
}

// decide applies the rules in their order, up to the first action.
func (d *decider) decide() Action {
	// The runner's own move is judged first. If that move harms users, the table would blame the code or the load for
	// it, and add a second move to the first.
	if m, isMoving := d.state.Current.(moving); isMoving {
		if a := m.move().judge(d); a.Kind != Stay {
			return a
		}
	}
	// Lost runs have a known cause, a closed gate. The table would move traffic to look for another one.
	if a := d.reactToLostRuns(); a.Kind != Stay {
		return a
	}
	// The table comes before the mode, so that proof of bad code ends a fallback or an experiment at once.
	if a := d.applyTable(); a.Kind != Stay {
		return a
	}
	// A mode that answers a finding must end before the plan advances, because the next step would replace its share.
	switch m := d.state.Current.(type) {
	case InFallback:
		return m.next(d)
	case InExperiment:
		return m.next(d)
	case InResumption:
		return d.followPlan()
	case InWitness:
		return m.next(d)
	case InDismissal:
		return m.next(d)
	case InSparing:
		return m.next(d)
	case InAvoidance:
		return m.next(d)
	case InStop:
		return d.stop(Unknown, m.Reason)
	}
	return d.advance()
}

// applyTable returns the first possible reaction of [Table].
func (d *decider) applyTable() Action {
	switch d.state.Mode() {
	case Witnessing, Dismissing: // each reaction would give the old code more requests
		return Action{}
	case Sparing, Stopping: // an operator decides next
		return Action{}
	}
	// An overload comes first: it looks like bad code, and an abort would send all traffic to one half again. Then come the
	// comparisons of the colours, from proof down to suspicion. The baseline comes last, because it cannot tell bad code
	// from an outage.
	for c := Overloaded; c <= BystanderSuffers; c++ {
		if !d.has(c) {
			continue
		}
		if a := d.react(c); a.Kind != Stay {
			return a
		}
	}
	return Action{}
}

func (d *decider) has(c Condition) bool {
	switch c {
	case Overloaded:
		return d.isOverloaded()
	case Worse:
		return d.isProvenWorse()
	case FailsPlainly:
		return d.Findings.Has(finding.FailsPlainly) && !d.Findings.Has(finding.OnlyBystanders)
	case BystanderAlone:
		return d.Findings.Has(finding.BystanderAlone)
	case BystanderSuffers:
		return d.Findings.Has(finding.BystanderHarm) || d.Findings.Has(finding.OnlyBystanders) && d.Findings.Has(finding.WorseThanEarlier)
	case WorseThanEarlier:
		return d.Findings.Has(finding.WorseThanEarlier) && !d.Findings.Has(finding.OnlyBystanders)
	case Different:
		return d.Findings.Has(finding.Different) && !d.isVerdictOutdated() && d.state.Mode() != Avoiding
	case Suspect:
		return d.isInDoubt()
	case FirstSuffersAlone:
		return d.firstSuffersAlone()
	case BothSuffer:
		return d.hasSharedHarm() && d.hasLastingHarm() || d.isSharedHarmRecurring()
	}
	return d.hasLastingHarm()
}

// react returns the action for a condition, or [Stay] if its reaction is not possible now.
func (d *decider) react(c Condition) Action {
	phase := d.Phase
	if c == BothSuffer && d.isRamping() {
		phase = Ramp
	}
	switch Table[phase][c] {
	case Wait: // the step goes on, and [decider.awaitEndOfDoubt] blocks the next one
	case Abort:
		return d.convict(d.Findings.First(finding.Worse).Text)
	case Ask:
		return d.ask(message.Message{})
	case Notify:
		return d.notify()
	case FallBack:
		return d.fallBack()
	case Compare:
		return d.compare(c)
	case Equalize:
		return d.equalize()
	case Withhold:
		return d.withhold()
	case AwaitOutside:
		return d.awaitOutside()
	case Avoid:
		return d.avoid()
	case Spare:
		return d.spare(c)
	case Witness:
		return d.callWitness()
	}
	return Action{}
}
