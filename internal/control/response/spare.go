package response

import (
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// If both colours run the same code and only one suffers, its processes are the cause. A deployment of the old code
// would restart them, and so convict good code. The runner only moves the traffic, and lets an operator decide.

// firstSuffersAlone reports whether the second colour is well while the first one suffers. Code that fails under load
// looks the same until both have equal load. So the condition waits for that, unless the plan holds a smaller share.
func (in *Input) firstSuffersAlone() bool {
	isHeldByPlan := in.Moment == Holding || in.Moment == Waiting
	switch {
	case in.IsByHand:
		return false
	case !isEqual(in.Share) && !isHeldByPlan:
		return false
	case !in.hasLastingHarm(), in.looksHarmed(in.second()):
		return false
	}
	first := in.Plan.First
	return in.Findings.On(finding.WorseAtShare, first).IsCertain() || in.Findings.On(finding.StallsAlone, first).Exists()
}

// spare moves traffic from the colour that suffers to the other one.
func (d *decider) spare(c Condition) Action {
	if d.state.Mode() == Resuming { // the finding is about the time before
		return Action{}
	}
	f := d.Findings.First(finding.Worse)
	switch c {
	case BystanderAlone, Different, Suspect:
		f = d.Findings.First(finding.Suspect)
	case FirstSuffersAlone:
		f = d.harm()
		if contrast := d.Findings.On(finding.WorseAtShare, f.Color); contrast.IsCertain() {
			f.Text = contrast.Text
		}
	}
	return d.spareColor(f)
}

// spareColor begins to spare the colour of a finding.
func (d *decider) spareColor(f finding.Finding) Action {
	sick := f.Color
	good := sick.Other()
	m := InSparing{Move: d.newMove(d.carriedShare(good)), Color: sick, Reason: textProcesses.New(message.Color(sick), f.Processes, f.Text)}
	if d.Phase == Return {
		m.Reason = textWorseWithOldCode.New(message.Color(sick), message.Color(good), f.Text)
	}
	return d.enter(m, Event{Kind: Moved, Cause: Processes, Color: good, Reason: textSpare.New(message.Color(sick), message.Color(good))})
}

// carriedShare gives a colour as much traffic as a half has carried, and no less than it has.
func (d *decider) carriedShare(color sdk.Color) Share {
	if !d.isRush() {
		return Share{}.With(color, 1)
	}
	percent := int(100 * max(1, d.state.Carried) / d.Load.Growth)
	if float64(percent) <= 100*ramp.PartOf(d.Share, color) {
		return d.Share
	}
	return sdk.Both(100-percent).With(color, percent)
}

// next asks about the processes when the good colour has carried the traffic for a while. A rollback fails instead.
func (m InSparing) next(d *decider) Action {
	switch {
	case d.state.takeAnswer(processesFinding):
		return m.tryAgain(d)
	case d.Moment == Working: // the share is not in force yet
		return Action{}
	case ramp.PartOf(d.Share, m.Color) > ramp.PartOf(m.Share, m.Color) && d.Moment != Asking:
		return d.stop(Unknown, textShareKept.New(m.Reason))
	}
	if a := m.reactToOtherColor(d); a.Kind != Stay {
		return a
	}
	hold := briefHold
	if d.harm().Exists() {
		hold = witnessDelay
	}
	if !d.mayAsk() || d.held() < hold {
		return Action{}
	}
	if d.Phase == Return {
		return d.stop(Processes, m.Reason)
	}
	d.state.Asked = []string{processesFinding}
	return Action{Question, Event{Kind: Asked, Cause: Processes, Color: m.Color, Reason: m.Reason}}
}

// reactToOtherColor continues the search for the cause if the good colour suffers too. It may be the code after all.
func (m InSparing) reactToOtherColor(d *decider) Action {
	switch {
	case !d.hasLastingHarm(), d.isRush():
	case d.hasJustTakenBack() && !d.hasHarmAtPresentShare():
	case m.Color == d.second():
		if d.mayBeginWitness() {
			return d.beginWitness(d.describeHarm())
		}
	case d.mayAsk() && !m.hasDoneWorse(d.Input):
		return m.resume(d, Processes, textOtherSuffers.New(message.Color(d.second()), message.Color(m.Color)))
	}
	return Action{}
}

// hasDoneWorse reports whether the spared colour did worse before the move than the other one does now. It suffered
// alone then, so all unserved requests were its own.
func (m InSparing) hasDoneWorse(in *Input) bool {
	own := m.Unserved
	own.Total = max(own.Bad, int64(float64(own.Total)*ramp.PartOf(m.From, m.Color)))
	return stats.EvidenceOfWorse(own, in.unserved(m.Color.Other())) >= stats.Suspicious
}

// tryAgain applies the answer of an operator. It excuses nothing: processes that still fail lose their traffic again.
func (m InSparing) tryAgain(d *decider) Action {
	d.state.Overload = Span{From: d.Now.Add(-experimentMemory), Until: d.Now} // the verdict forgets their earlier requests
	d.state.Cover = d.Now.Add(fullHold)
	return m.resume(d, Processes, textContinued.New())
}
