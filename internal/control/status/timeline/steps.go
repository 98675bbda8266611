package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// group is a step of the plan with the steps that the runner adds to it, in their order.
type group struct {
	before []Step // the baseline, or the watch at full load
	shares []Step
	own    []Step // the step itself
	after  []Step // the last watch
}

func (g group) all() []Step { return slices.Concat(g.before, g.shares, g.own, g.after) }

// steps returns all steps of the way that the release is on.
func (a *account) steps() (all []Step) {
	state := a.rec.State
	visits := a.visits()
	for s := state; len(visits) > 0; visits = visits[1:] {
		s.At = visits[0].index
		if s.At < state.At {
			all = append(all, a.pastSteps(s, visits[0])...)
		} else {
			all = append(all, a.presentSteps(visits[0])...)
		}
	}
	switch {
	case state.Status == record.Aborting && state.SkipsDelays():
		back, _, _ := a.rec.Next(record.Done) // every abort accepts it
		return append(all, a.comingSteps(back)...)
	case state.Status == record.Aborting, state.Status == record.Aborted, state.Over():
		return all
	}
	state.At++
	all = append(all, a.comingSteps(state)...)
	if state.DeploysWitness() {
		all = append(all, a.comingSteps(a.rec.Machine().AfterWitness())...)
	}
	return all
}

// comingSteps returns the steps from a state on.
func (a *account) comingSteps(s record.State) (all []Step) {
	for count := len(a.rec.Machine().Steps(s)); s.At < count; s.At++ {
		all = append(all, a.forecast(s).all()...)
	}
	return all
}

// forecast returns the steps for a state, if nothing goes wrong.
func (a *account) forecast(s record.State) (g group) {
	step := a.rec.Machine().Step(s)
	own := Step{Number: s.At + 1, Phase: step.Phase, Title: a.title(step), Progress: Skipped}
	if a.skips(step) {
		return group{own: []Step{own}}
	}
	pace := a.pace(s)
	if hold := pace.Before(step); hold > 0 {
		g.before = append(g.before, watchStep(own, watchTitle(step, response.Before), hold))
	}
	if hold := pace.After(step); hold > 0 {
		g.after = append(g.after, watchStep(own, watchTitle(step, response.After), hold))
	}
	firstStep := a.watch.RampPace(a.plan).FirstStep()
	g.shares = a.approachSteps(own, step, pace.Approach(step, firstStep))
	own.Progress = Coming
	own.Hold = step.Hold
	own.MaxHold = step.MaxHold
	own.IsManual = step.Manual
	least, likely := a.operationTime(step)
	own.AtLeast = least + step.Hold
	own.Likely = likely + step.Hold
	own.AtMost = likely + max(step.Hold, step.MaxHold)
	own.Share = step.Share
	if step.IsLastToAbort() && len(step.During) > 0 { // the gate may wait for quiet and untried services
		own.AtMost += max(0, a.rec.LongestWaitForRequests()-a.plan.Verify.Hold-pace.Before(step))
	}
	g.own = append(g.own, own)
	return g
}

func (a *account) skips(step plan.Step) bool {
	return a.rec.SkipsStep(step) || a.watch.RampPace(a.plan).Skips(step)
}

// pace returns the pace in a state. The runner adds nothing to an operator's way back, or to the drain for a fix.
func (a *account) pace(s record.State) response.Pace {
	if s.ReturnsFirstColor() && a.rec.ReturnsOnTrial() {
		return a.watch.Pace(a.rec.WatchedPlan())
	}
	isUrgent := a.rec.Machine().Step(s).Phase == plan.Draining && (a.rec.Replaces != nil || a.rec.MendsOutage())
	if s.ReturnsFirstColor() || s.RestoresSecondColor() || isUrgent {
		return response.Pace{Plan: a.plan}
	}
	return a.watch.Pace(a.plan)
}

// watchStep returns a step that the runner adds to another one, and that only watches for a time.
func watchStep(of Step, title message.Message, hold time.Duration) Step {
	return Step{Number: of.Number, IsAdded: true, Phase: of.Phase, Title: title, Progress: Coming, Hold: hold, AtLeast: hold, Likely: hold, AtMost: hold}
}

// approachSteps returns the steps for the shares that lead up to a step.
func (a *account) approachSteps(of Step, step plan.Step, shares []response.Share) (all []Step) {
	e := response.ApproachEvent(response.PhaseOf(step), a.rec.WatchedPlan().First)
	least, longest := a.watch.Pace(a.plan).ApproachHold(step)
	for _, share := range shares {
		e.Share = share
		added := watchStep(of, shiftTitle(e), least)
		added.MaxHold = longest
		added.AtMost = max(least, longest)
		added.Share = share
		all = append(all, added)
	}
	return all
}

func (a *account) title(step plan.Step) message.Message {
	color := message.Color(step.Color)
	switch step.Kind {
	case plan.Activate:
		return titleActivate.New()
	case plan.Share:
		return titleShare.New(ramp.Percent(step.Share, sdk.Blue), ramp.Percent(step.Share, sdk.Green))
	case plan.Promote:
		return titlePromote.New(color)
	case plan.Close:
		return titleDrain.New(color)
	case plan.Withdraw:
		return titleWithdraw.New(color)
	case plan.Open:
		return titleOpen.New(color)
	case plan.DeployTo:
		return titleDeploy.New(payload(a.plan, step.Phase == plan.Restoring), color)
	case plan.Person:
		return a.titleOfWait(step)
	}
	return titleFinish.New()
}

func (a *account) titleOfWait(step plan.Step) message.Message {
	switch color := message.Color(step.Color); {
	case step.Phase != plan.Verifying:
		return titleDeployByHand.New(color)
	case a.plan.Verify.Manual:
		return titleAccept.New(color)
	case step.Hold == 0 && step.MaxHold == 0: // the runner adds the full load to the next step
		return titleCheckGates.New(color)
	default:
		return titleFullLoad.New(color)
	}
}

// payload names what a deployment installs.
func payload(p *plan.Plan, isOld bool) message.Message {
	switch {
	case p.IsConfigOnly() && isOld:
		return oldConfig.New()
	case p.IsConfigOnly():
		return newConfig.New()
	case isOld:
		return oldCode.New()
	}
	return newCode.New()
}

// watchTitle returns the title of the wait before or after a step.
func watchTitle(step plan.Step, m response.Moment) message.Message {
	switch {
	case m == response.After:
		return titleLastWatch.New()
	case step.IsLastToAbort():
		return titleFullLoad.New(message.Color(step.Color.Other()))
	}
	return titleBaseline.New()
}

// shiftTitle returns the title for an added share.
func shiftTitle(e response.Event) message.Message {
	return cmp.Or(approachTitles[e.Kind], titleExperiment).New(message.Color(e.Color), ramp.Percent(e.Share, e.Color))
}
