package timeline

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// visit is the last stay of the release in a step.
type visit struct {
	index      int
	began, end time.Time // zero if the log no longer has the step
	changes    []record.Change
}

func (v visit) hasOperationEnded() bool {
	return slices.ContainsFunc(v.changes, func(c record.Change) bool { return c.Input == record.Done })
}

// visits returns the stay in each step up to the present one. The log has only the text of a step, which two
// steps may share, so the search goes backwards from the present.
func (a *account) visits() []visit {
	state := a.rec.State
	steps := a.rec.Machine().Steps(state)
	log := a.rec.Log
	all := make([]visit, min(state.At+1, len(steps)))
	first := startOfWay(log, state)
	end := len(log)
	for i := range slices.Backward(all) {
		all[i].index = i
		name := steps[i].String()
		to := end
		for i < state.At && to > first && log[to-1].Step != name {
			to--
		}
		from := to
		for from > first && log[from-1].Step == name {
			from--
		}
		if len(log) == 0 || i < state.At && (from == to || a.skips(steps[i])) {
			continue
		}
		all[i] = visit{i, log[max(0, from-1)].At, a.Now, log[from:to]}
		if i < state.At {
			all[i].end = log[to-1].At
		}
		end = from
	}
	return all
}

// startOfWay returns the index of the first change that belongs to the steps of a state.
func startOfWay(log []record.Change, s record.State) int {
	if !s.ReturnsFirstColor() && !s.RestoresSecondColor() {
		return 0
	}
	for i, c := range slices.Backward(log) {
		continuesRollback := i > 0 && log[i-1].IsRollback && log[i-1].Status != record.Aborting
		turnsBack := c.Input == record.GiveUp || c.Input == record.Witness || c.IsRollback && !continuesRollback
		if turnsBack {
			return i + 1
		}
	}
	return 0
}

// loggedShares returns a step for each share that the runner has added in a visit, and the time before the first.
func loggedShares(of Step, v visit) (all []Step, before time.Duration) {
	for i, c := range v.changes {
		if !c.Event.Kind.HasShare() {
			continue
		}
		if len(all) == 0 {
			before = c.At.Sub(v.began)
		}
		added := watchStep(of, shiftTitle(c.Event), 0)
		added.Progress = Past
		added.Took = v.end.Sub(c.At)
		if i+1 < len(v.changes) {
			added.Took = v.changes[i+1].At.Sub(c.At)
		}
		all = append(all, added)
	}
	return all, before
}

// recall returns the steps for a state with the shares and the times of its visit. The log does not say when a watch
// ends without a share after it, so such a watch counts with its likely time.
func (a *account) recall(s record.State, v visit) (g group, planned []Step) {
	g = a.forecast(s)
	planned = g.shares
	var before time.Duration
	g.shares, before = loggedShares(g.own[0], v)
	rest := max(0, v.end.Sub(v.began))
	for _, added := range g.shares {
		rest -= added.Took
	}
	for i := range g.before {
		g.before[i].Took = min(rest, max(before, g.before[i].Likely))
		rest -= g.before[i].Took
	}
	g.own[0].Took = rest
	return g, planned
}

func (a *account) pastSteps(s record.State, v visit) []Step {
	g, _ := a.recall(s, v)
	if g.own[0].Progress == Skipped {
		return g.own
	}
	for i := range g.after {
		g.after[i].Took = min(g.own[0].Took, g.after[i].Hold)
		g.own[0].Took -= g.after[i].Took
	}
	all := g.all()
	return withPresent(all, len(all))
}

// presentSteps returns the steps for the present state, and finds the one that is in progress.
func (a *account) presentSteps(v visit) []Step {
	state := a.rec.State
	step := a.rec.Step()
	g, planned := a.recall(state, v)
	own := g.own[0]
	present := len(g.before) + len(g.shares)
	switch mode := a.watch.Mode(); {
	case state.Over(): // it was abandoned
		return nil
	case state.Status == record.Aborting, state.Status == record.Aborted:
		return a.abortedSteps(v)
	case mode.HasOwnShare():
		if len(g.shares) == 0 { // the share of a witness has no entry in the log
			title := shiftTitle(response.Event{Color: a.plan.First.Other(), Share: a.watch.AddedShare()})
			g.shares = append(g.shares, watchStep(own, title, 0))
		}
		present = len(g.before) + len(g.shares) - 1
		if mode == response.Approaching {
			last := &g.shares[len(g.shares)-1]
			took := last.Took
			*last = a.approachSteps(own, step, []response.Share{a.watch.AddedShare()})[0]
			last.Took = took
		}
		if !a.watch.TakesDrainBack() { // otherwise the load test begins again
			planned = a.approachSteps(own, step, a.watch.Approach.Left)
		}
		g.shares = append(g.shares, planned...)
	case len(g.after) > 0 && a.rules != nil && a.rules.Share == step.Share:
		g.after[0].Took = min(own.Took, max(0, a.Now.Sub(a.rules.Publish.At)))
		g.own[0].Took -= g.after[0].Took
		present++
	case len(g.shares) == 0 && !a.hasOperationBegun(v):
		g.shares = planned
		all := withPresent(g.all(), 0)
		all[0].Took = max(0, v.end.Sub(v.began))
		return all
	case !a.hasOperationBegun(v) && !a.watch.Approach.IsOver: // the share has returned after a finding, and is watched again
		present--
		g.shares[len(g.shares)-1].Took += own.Took
		g.shares = append(g.shares, a.approachSteps(own, step, a.watch.Approach.Left)...)
	}
	return withPresent(g.all(), present)
}

// hasOperationBegun reports whether the present step has changed the rules.
func (a *account) hasOperationBegun(v visit) bool {
	step := a.rec.Step()
	switch {
	case v.hasOperationEnded():
		return true
	case a.rules == nil:
		return false
	case step.Kind == plan.Close:
		return a.rules.StageOf(step.Color) != sdk.Full
	}
	return a.rules.Share == step.Share
}

// abortedSteps returns what the present step had done when the abort began, and then the abort.
func (a *account) abortedSteps(v visit) []Step {
	if i := slices.IndexFunc(v.changes, func(c record.Change) bool { return c.Status == record.Aborting }); i >= 0 {
		v.end = v.changes[i].At
		v.changes = v.changes[:i]
	}
	g, _ := a.recall(a.rec.State, v)
	done := slices.Concat(g.before, g.shares)
	if v.hasOperationEnded() {
		done = append(done, g.own...)
	}
	abort := watchStep(g.own[0], titleAbort.New(message.Color(a.plan.First.Other())), 0)
	if a.rec.State.Status == record.Aborting {
		_, abort.Likely = a.operationTime(plan.Step{Kind: plan.Withdraw})
		abort.AtMost = abort.Likely
		abort.Took = max(0, a.Now.Sub(a.rec.Since))
	}
	return withPresent(append(done, abort), len(done))
}

// withPresent marks one step as the present one, and those before it as past.
func withPresent(steps []Step, present int) []Step {
	for i := range steps {
		switch {
		case i < present:
			steps[i].Progress = Past
		case i == present:
			steps[i].Progress = Present
		default:
			steps[i].Took = 0
		}
	}
	return steps
}
