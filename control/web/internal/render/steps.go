package render

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
)

// phaseView is a phase with its steps.
type phaseView struct {
	Phase             plan.Phase
	Progress          string // done, current, ahead
	Steps             []stepView
	IsPointOfNoReturn bool // there is no way back from here
}

type stepView struct {
	Number        int
	Progress      string
	Text          string
	Hold, MaxHold time.Duration
	IsManual      bool
}

func (v *Views) newPhaseViews(rec *run.Record) (phases []phaseView) {
	if rec == nil {
		return nil
	}
	steps, at := rec.Machine().Steps(rec.State), rec.State.At
	for i, s := range steps {
		if i == 0 || steps[i-1].Phase != s.Phase {
			phases = append(phases, phaseView{Phase: s.Phase, IsPointOfNoReturn: s.Phase == plan.Redeploying})
		}
		p := &phases[len(phases)-1]
		p.Steps = append(p.Steps, stepView{Number: i + 1, Progress: stepProgress(i, at), Text: v.Step(s), Hold: s.Hold, MaxHold: s.MaxHold, IsManual: s.Manual})
	}
	for i := range phases {
		first, last := phases[i].Steps[0], phases[i].Steps[len(phases[i].Steps)-1]
		phases[i].Progress = "current"
		if last.Progress == "done" || first.Progress == "ahead" {
			phases[i].Progress = first.Progress
		}
	}
	return phases
}

func stepProgress(i, at int) string {
	return [...]string{"done", "current", "ahead"}[cmp.Compare(i, at)+1]
}

// stepTimes returns the durations of the steps of a release that is over, and then their sum.
func (v *Views) stepTimes(rec *run.Record) []run.StepTime {
	if rec == nil || !rec.State.Over() {
		return nil
	}
	times, translate := rec.Times(), v.newStepTranslator(rec)
	for i := range times {
		times[i].Step = translate(times[i].Step)
	}
	sum := run.SumTimes(times)
	sum.Step = v.Text("times.sum")
	return append(times, sum)
}

// maxLogEntries is the largest number of changes that the log shows.
const maxLogEntries = 12

// recentChanges returns the last changes of a release, newest first. Their steps and inputs are in the
// language of the page.
func (v *Views) recentChanges(rec *run.Record) (last []run.Change) {
	if rec == nil {
		return nil
	}
	translate := v.newStepTranslator(rec)
	for _, c := range slices.Backward(rec.Log[max(0, len(rec.Log)-maxLogEntries):]) {
		c.Step = translate(c.Step)
		if v.HasText("input." + string(c.Input)) {
			c.Input = run.Input(v.Text("input." + string(c.Input)))
		}
		last = append(last, c)
	}
	return last
}

// newStepTranslator returns a function that translates a step in the log of a release. The log has
// only the text of a step, so the function looks for the step of the plan that has this text.
func (v *Views) newStepTranslator(rec *run.Record) func(logged string) string {
	p, steps := rec.ParsedPlan(), map[string]plan.Step{}
	for _, s := range slices.Concat(p.Steps(), p.Return(true), p.Rollback()) {
		steps[s.String()] = s
	}
	return func(logged string) string {
		s, isKnown := steps[logged]
		color, _ := message.Color(s.Color).Translate(v.Messages)
		switch {
		case !isKnown:
			return logged
		case s.Kind == plan.Share:
			return v.Text("log.share", s.Share.Blue, s.Share.Green)
		case s.Kind == plan.Activate || s.Kind == plan.Finish:
			return v.Text("log." + string(s.Kind))
		case s.Kind == plan.Person && s.Phase == plan.Verifying:
			return v.Text("log.accept", color)
		default:
			return v.Text("log."+string(s.Kind), color)
		}
	}
}
