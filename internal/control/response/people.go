package response

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// notify tells people of the harm, once in an episode and at most once in a phase.
func (d *decider) notify(explanation ...message.Message) Action {
	told := &d.state.Told
	episode := d.Findings.First(finding.Episode).Since
	isKnown := told.Episode.Equal(episode) || told.Phase == d.Phase
	if isKnown || !d.hasLastingHarm() {
		return Action{}
	}
	told.Episode = episode
	told.Phase = d.Phase
	d.recordIncident(d.describeHarm())
	return Action{Tell, Event{Reason: message.Join(d.describeHarm(), message.Join(explanation...))}}
}

func (d *decider) recordIncident(text message.Message) {
	if told := &d.state.Told; len(told.Incidents) < maxIncidents {
		told.Incidents = append(slices.Clip(told.Incidents), Incident{d.Now, text.Coded()})
	}
}

// maxAskedFindings limits the findings of one question. Further ones cause another question.
const maxAskedFindings = 50

// ask lets an operator decide on the findings of the verdict. The reason is zero if they speak for themselves. A rollback
// asks nothing, and keeps users on the colour that is known to work.
func (d *decider) ask(reason message.Message) Action {
	switch {
	case !d.mayAsk(), !d.isSuspect():
		return Action{}
	case d.Phase == Return:
		return d.spare(Suspect)
	}
	isWitnessNew := d.state.HasWitness() && d.held() < maxSmallShare // its first requests may still convict the code
	if isWitnessNew || d.awaitsWitness() {
		return Action{}
	}
	names := d.Findings.Names()
	d.state.Asked = names[:min(len(names), maxAskedFindings)]
	figures := d.Findings.First(finding.Suspect).Text
	if !reason.IsZero() {
		figures = textDetail.New(reason, figures)
	}
	return Action{Question, Event{Kind: Asked, Color: d.ColorOnTrial(), Reason: message.Join(figures, textAccepts.New(d.state.Asked))}}
}

// askAboutHarm lets an operator decide whether the release continues.
func (d *decider) askAboutHarm(cause Cause, reason message.Message) Action {
	if !d.mayAsk() || d.Phase == Return { // harm that no move ends must not keep a half idle
		return Action{}
	}
	d.state.Asked = []string{harmFinding}
	if c := d.state.Culprit; c.Explains(d.harmBegan()) {
		reason = message.Join(reason, c.Message())
	}
	if cause != Load { // that harm has ended, so there is nothing to accept
		reason = message.Join(reason, textAcceptsHarm.New())
	}
	return Action{Question, Event{Kind: Asked, Cause: cause, Reason: reason}}
}

var textNoRecovery = message.Declare("response.no-recovery", "users have fared worse than before the release, and too little work has succeeded since to show that the harm has ended")

// escalateHarm involves people in harm that no reaction ends: a share does not move a stalled queue, and does not bring
// the work that could show a recovery.
func (d *decider) escalateHarm() Action {
	if f := d.Findings.First(finding.Unrecovered); f.Exists() && d.Now.Sub(f.Since) >= d.patience() {
		return d.askAboutHarm(Unknown, textNoRecovery.New())
	}
	if d.harm().Symptom == finding.Undone {
		return d.notify()
	}
	return Action{}
}

// convict aborts the new code.
func (d *decider) convict(reason message.Message) Action {
	return Action{FailGate, Event{Kind: Stopped, Cause: Code, Color: d.Plan.First, Reason: reason}}
}

// stop fails the gate while both colours have the same code, so that an abort would not help. A release that is halted
// cannot fail, so it keeps the reason until it runs again.
func (d *decider) stop(cause Cause, reason message.Message) Action {
	e := Event{Kind: Stopped, Cause: cause, Reason: reason}
	isStored := d.state.Mode() == Stopping
	d.state.Current = InStop{reason}
	d.state.Approach = Approach{}
	switch {
	case d.Moment != Halted:
		return Action{FailGate, e}
	case isStored:
		return Action{}
	}
	return Action{Store, e}
}
