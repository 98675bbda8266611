package timeline

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// A witness takes the machine back to earlier steps. For people, the release stays at the step that it had reached, and
// the runner adds steps to it. So step numbers never go backwards, and the past stays in the list.

// numberedSteps returns all steps, and the highest number.
func (a *account) numberedSteps() (all []Step, count int) {
	state := a.rec.State
	called := a.rec.WitnessChange()
	if called < 0 || state.ReturnsFirstColor() || state.IsRollback() {
		return a.steps(), len(a.rec.Machine().Steps(state))
	}
	all, reached := a.stepsBeforeWitness(called)
	rest := slices.DeleteFunc(a.steps(), func(s Step) bool { return s.Progress == Past || s.Progress == Skipped })
	all = append(all, a.loggedSteps(called)...)
	all = append(all, rest...)
	ownSteps := 0 // of the witness, which have the numbers of a rollback
	if state.DeploysWitness() {
		ownSteps = len(a.rec.Machine().Steps(state)) - state.At
	} else if a.watch.HasWitness() {
		ownSteps = 1
	}
	for i := range min(ownSteps, len(rest)) {
		s := &all[len(all)-len(rest)+i]
		s.Title = titleWitness.New(s.Title)
		s.Number = 0
	}
	for i := reached.index; i < len(all); i++ {
		if all[i].Number < reached.number {
			all[i].Number = reached.number
			all[i].IsAdded = true
		}
	}
	return all, len(a.plan.Steps())
}

// turn is the place at which a witness begins: an index of the steps for people, and a number of the plan's steps.
type turn struct{ index, number int }

// stepsBeforeWitness returns the steps that were done before a change of the log.
func (a *account) stepsBeforeWitness(called int) (all []Step, at turn) {
	c := a.rec.Log[called]
	earlier := *a
	earlier.Now = c.At
	earlier.rec = new(*a.rec)
	earlier.rec.Log = a.rec.Log[:called]
	earlier.rec.State = record.State{Status: record.Running, Deployed: true}
	for i, step := range a.plan.Steps() { // the last one with this name, because the ramp may have the same share
		if step.String() == c.Step {
			earlier.rec.State.At = i
		}
	}
	s := earlier.rec.State
	for _, v := range earlier.visits() {
		if s.At = v.index; s.At < earlier.rec.State.At {
			all = append(all, earlier.pastSteps(s, v)...)
		} else {
			g, _ := earlier.recall(s, v)
			all = append(all, g.shares...)
		}
	}
	return all, turn{len(all), s.At + 1}
}

// loggedSteps returns a step without a number for each operation and each added share that has ended since a change.
func (a *account) loggedSteps(since int) (all []Step) {
	r := reader{account: a}
	for _, c := range a.rec.Log[since:] {
		var title message.Message
		switch step, _ := r.step(c); {
		case r.previous.Event.Kind.HasShare():
			title = shiftTitle(r.previous.Event)
		case c.Input != record.Done, r.previous.Status == record.Aborting:
		case r.isWitness:
			title = titleWitness.New(a.title(step))
		default:
			title = a.title(step)
		}
		if !title.IsZero() {
			all = append(all, Step{Phase: plan.Balancing, Title: title, Progress: Past, Took: c.At.Sub(r.previous.At)})
		}
		r.pass(c)
	}
	return all
}
