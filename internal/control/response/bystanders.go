package response

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// A bystander is an unchanged service without a chain of calls or messages to or from a changed one. Its trouble
// convicts no code, brings no witness, and uses none of the attempts that protect users from the new code. Shared
// data can still carry a fault to it, so an operator decides if only one colour has the trouble.

var (
	textBystander         = message.Declare("response.bystander", "%s is unchanged, and no calls or messages connect it with a changed service")
	textBystanderTrouble  = message.Declare("response.bystander-trouble", "a service has trouble: %s")
	textBystanderAlone    = message.Declare("response.bystander-alone", "the unchanged service %s has trouble only on %s")
	textBystanderQuestion = message.Declare("response.bystander-question", "check its processes on %s, and the data that it shares with changed services")
)

// avoid takes the requests from the colour on which a bystander has trouble.
func (d *decider) avoid() Action {
	i := slices.IndexFunc(d.Findings, func(f finding.Finding) bool {
		return f.Kind == finding.BystanderAlone && !slices.Contains(d.state.Accepted, f.Name)
	})
	switch mode := d.state.Mode(); {
	case i < 0, mode == Avoiding, mode == Resuming, d.state.HasWitness():
		return Action{}
	case d.IsByHand, d.hasJustTakenBack(), d.isVerdictOutdated(), d.awaitsWitness():
		return Action{}
	}
	f := d.Findings[i]
	if d.Phase > FullLoad && f.Symptom != 0 { // both colours have the same code, so the queues can leave too
		return d.spareColor(f)
	}
	if d.Moment != Asking {
		d.state.Asked = nil
	}
	d.state.Asked = append(slices.Clip(d.state.Asked), f.Name)
	sick, good := message.Color(f.Color), f.Color.Other()
	question := message.Join(f.Text, textBystander.New(f.Service), textBystanderQuestion.New(sick))
	m := InAvoidance{Move: d.newMove(d.carriedShare(good)), Reason: question}
	return d.enter(m, Event{Kind: Moved, Cause: Bystander, Color: good, Reason: textBystanderAlone.New(f.Service, sick)})
}

// next asks about the bystander, and returns to the step after the answer.
func (m InAvoidance) next(d *decider) Action {
	if a, hasYielded := d.yieldToOperator(); hasYielded {
		return a
	}
	if len(d.state.Asked) == 0 {
		return m.resume(d, Bystander, textContinued.New())
	}
	return Action{Question, Event{Kind: Asked, Cause: Bystander, Color: d.ColorOnTrial(), Reason: message.Join(m.Reason, textAccepts.New(d.state.Asked))}}
}

// compareBystander gives the old colour a share, to see whether a bystander has its trouble there too.
func (d *decider) compareBystander() Action {
	harm := d.Findings.On(finding.BystanderHarm, d.Plan.First)
	pause := experimentMemory
	if d.Findings.Has(finding.OnlyBystanders) { // only a comparison can end the suspicion
		pause = relapseTime
	} else if !harm.Exists() || d.hasAcceptedTroubleOf(harm.Service) {
		return Action{}
	}
	attempts := &d.state.Attempts
	if d.Now.Sub(attempts.BystanderEnd) >= experimentMemory {
		attempts.Bystanders = 0
	}
	isDue := d.Now.Sub(attempts.BystanderEnd) >= pause && attempts.Bystanders < maxAttempts
	if !isDue || !d.Coverage.IsCompared || !d.isOldCodeIdle() || !d.mayChangeShare() {
		return Action{}
	}
	return d.beginComparison(Bystander, true)
}

// doubtsBystander reports whether a bystander has begun to suffer on one colour, and no operator has accepted that.
func (d *decider) doubtsBystander() bool {
	return slices.ContainsFunc(d.Findings, func(f finding.Finding) bool {
		return f.Kind == finding.BystanderDoubt && !d.hasAcceptedTroubleOf(f.Service)
	})
}

func (d *decider) hasAcceptedTroubleOf(service string) bool {
	return slices.ContainsFunc(d.state.Accepted, func(name string) bool { return strings.HasPrefix(name, service+" ") })
}

// tellOfBystanders tells people once of each bystander that has trouble.
func (d *decider) tellOfBystanders() Action {
	told := &d.state.Told
	for _, f := range d.Findings {
		isTrouble := f.Kind == finding.BystanderHarm || f.Kind == finding.BystanderNote || f.Kind == finding.BystanderAlone
		if !isTrouble || slices.Contains(told.Bystanders, f.Service) {
			continue
		}
		told.Bystanders = append(slices.Clip(told.Bystanders), f.Service)
		if f.Kind == finding.BystanderHarm && len(told.Incidents) < maxIncidents/2 { // the rest is for harm by the release
			told.Incidents = append(slices.Clip(told.Incidents), Incident{d.Now, message.Join(DescribeHarm(f.Text), textBystander.New(f.Service)).Coded()})
		}
		return Action{Tell, Event{Cause: Bystander, Reason: message.Join(textBystanderTrouble.New(f.Text), textBystander.New(f.Service))}}
	}
	return Action{}
}
