package render

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// phaseView is a phase with its steps.
type phaseView struct {
	Phase    plan.Phase
	Progress timeline.Progress
	Steps    []timeline.Step
}

// newPhaseViews groups the steps of a timeline, which may be nil.
func newPhaseViews(t *timeline.Timeline) (phases []phaseView) {
	if t == nil {
		return nil
	}
	for _, s := range t.Steps {
		if len(phases) == 0 || phases[len(phases)-1].Phase != s.Phase {
			phases = append(phases, phaseView{Phase: s.Phase, Progress: timeline.Skipped})
		}
		p := &phases[len(phases)-1]
		if p.Progress == timeline.Skipped || s.Progress == timeline.Present {
			p.Progress = s.Progress
		}
		p.Steps = append(p.Steps, s)
	}
	return phases
}

// totalTimes returns the time of a release by cause, or nil if it is not over.
func totalTimes(rec *record.Record) *record.StepTime {
	if rec == nil || !rec.State.Over() {
		return nil
	}
	return new(record.SumTimes(rec.Times()))
}

// maxLogEntries is the largest number of events that the log shows.
const maxLogEntries = 12

// recentEvents returns the last events of a timeline, which may be nil, newest first. It leaves out the verdict
// that the summary has.
func recentEvents(t *timeline.Timeline) (last []timeline.Event) {
	if t == nil {
		return nil
	}
	for _, e := range slices.Backward(t.Events[max(0, len(t.Events)-maxLogEntries):]) {
		if e.Actor == timeline.Gate && t.Reason.EndsWith(e.Detail) {
			e.Detail = message.Message{}
		}
		last = append(last, e)
	}
	return last
}
