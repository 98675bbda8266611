package response

import (
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// The load on one half is a possible cause of harm. A load is a multiple of all traffic in the baseline.

const (
	// overloadOnset is how long an overload may have lasted when it is found.
	overloadOnset = 40 * time.Second
	// overloadDecay is how long requests may still fail after the load has become equal.
	overloadDecay = 10 * time.Second
)

// recordLoad records the load that a half carries well after the load test, and the time of an overload.
func (d *decider) recordLoad() {
	isCarriedWell := d.held() >= briefHold && !d.looksHarmed(d.busierColor())
	if d.Phase > FirstDrain && isCarriedWell {
		load := d.busierPart() * max(1, d.Load.SustainedGrowth)
		d.state.Carried = max(d.state.Carried, math.Round(100*load)/100)
	}
	if m := d.state.Experiment(); m.Suspect.isLoad() && m.Share != d.Share {
		d.markOverload()
	}
}

// markOverload keeps the requests of the last seconds out of the verdict, if the new code has had the higher load.
func (d *decider) markOverload() {
	if !d.hasNewCodeOnBusierColor() {
		return
	}
	if d.state.Overload.From.IsZero() {
		d.state.Overload.From = d.Now.Add(-overloadOnset)
	}
	d.state.Overload.Until = d.Now.Add(overloadDecay)
}

// isOverloaded reports whether the busier colour suffers at a load that no half has been shown to carry.
func (d *decider) isOverloaded() bool {
	if !d.Load.HasBaseline || d.state.Carried == 0 {
		return false
	}
	if isEqual(d.Share) || d.isLoadCarried() {
		return false
	}
	color := d.busierColor()
	if d.state.Attempts.ExpectsRelapse && d.hasLeftThisShare() {
		return d.looksHarmed(color)
	}
	if d.isRush() && d.Findings.On(finding.BystanderHarm, color).Exists() { // the share has halved its capacity too
		return true
	}
	return d.harmOn(color).IsCertain() || d.failsByVerdict(color)
}

// mayEqualize reports whether equal load is a safe move. The colour on trial gains requests only in a rush.
func (d *decider) mayEqualize() bool {
	if !d.mayBeginExperiment() {
		return false
	}
	if d.Phase == FirstDrain || d.busierColor() == d.ColorOnTrial() {
		return true
	}
	return d.isRush() && d.mayRaiseToHalf()
}

// mayRaiseToHalf reports whether the verdict and the plan let the runner give the colour on trial half of the requests.
func (in *Input) mayRaiseToHalf() bool {
	p := in.Plan
	switch {
	case in.Findings.Has(finding.Suspect, finding.Worse), in.Moment >= Waiting:
		return false
	case p.Deploy.Controller != nil: // it has not started the processes yet
		return false
	case in.Phase != Ramp:
		return true
	case p.Ramp.Manual, in.Share.Of(p.First) == 0:
		return false
	}
	return p.Caps.Share == 0 || p.Caps.Share.Part() >= 0.5
}

// equalize gives both halves equal load, to see whether users recover.
func (d *decider) equalize() Action {
	isBecomingEqual := d.state.Mode() == Experimenting && isEqual(d.state.AddedShare())
	switch {
	case isEqual(d.Share), isBecomingEqual:
		return Action{}
	case !d.mayEqualize() && d.Phase == FirstDrain:
		return d.notify()
	case !d.mayEqualize():
		return Action{}
	}
	suspect := Load
	if d.isRush() {
		suspect = Rush
	}
	d.state.Attempts.LeftShare = d.Share
	if d.Phase == FirstDrain {
		harm := d.harmOn(d.second())
		d.state.RestoredAt = time.Time{}
		return d.takeDrainBack(suspect, message.Join(DescribeHarm(harm.Text), textDrainTakenBack.New()), describeLimit(harm, d.state.Carried))
	}
	d.markOverload()
	return d.experiment(suspect, equalLoad, textEqualize.New(message.Color(d.busierColor())))
}

// describeLimit says at which load the harm of the load test has begun.
func describeLimit(harm finding.Finding, carried float64) message.Message {
	if carried == 1 || harm.Symptom == finding.Undone { // no rate is the limit, or a backlog has hidden it for some shares
		return DescribeHarm(harm.Text)
	}
	limit := textFailsAbove
	if harm.Symptom == finding.Slowness {
		limit = textSlowAbove
	}
	return limit.New(harm.Service, message.Color(harm.Color), carried*harm.Rate, harm.Rate)
}

// awaitOutside keeps as much capacity open as it can, tells people, and asks them if the harm lasts.
func (d *decider) awaitOutside() Action {
	m, isExperiment := d.state.Current.(InExperiment)
	switch {
	case d.Phase == FirstDrain && !m.TakesDrainBack:
		return d.equalize()
	case d.isRamping() && !isExperiment: // the ramp keeps its share
	case m.Suspect == Outside:
		if d.hasHarmAtPresentShare() && isEqual(d.Share) {
			m.HasHarmOutlasted = true
			d.state.Current = m
		}
	case !isEqual(d.Share) && d.seemsWorse(d.busierColor().Other()):
		return Action{} // equal load would send users to the colour that seems to do worse
	case d.mayBeginExperiment():
		return d.experiment(Outside, equalLoad, textOutside.New())
	}
	if d.harmTime() >= d.patience() {
		return d.askAboutHarm(Outside, textDetail.New(textOutside.New(), d.describeHarm()))
	}
	a := d.notify(textAwaitsEnd.New(textOutside.New()))
	a.Event.Cause = Outside
	return a
}
