package preview

import (
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// paceOf returns the pace of the runner at the traffic of the estate.
func paceOf(p *plan.Plan, e Estate) response.Pace {
	return response.Pace{Plan: p, Traffic: busiestRate(e)}
}

// previewTimeline returns the timeline of a release that begins now.
func previewTimeline(p plan.Plan, e Estate) *timeline.Timeline {
	if e.Jitter > sdk.DefaultJitter { // the timeline does not know the longer delay of a large fleet
		p.Jitter = e.Jitter
	}
	in := timeline.Input{Now: e.Now, Traffic: e.Traffic, Deployment: e.Deployment}
	if e.replacesRelease() {
		in.Status = &store.Status{Channel: e.Channel()}
	}
	return timeline.Preview(&p, in)
}

// addSteps sums up the documents and the timeline for each step of the plan. ch has the rules before the first document.
func (f *Forecast) addSteps(p *plan.Plan, ch *sdk.Channel, docs []Document) {
	for _, step := range p.Steps() {
		f.Steps = append(f.Steps, Foreseen{Step: step, WaitsFor: waitsFor(p, step)})
	}
	for _, doc := range docs {
		f.Steps[doc.At].Documents++
		if causesRegistryWrites(ch, doc.Channel) {
			f.Steps[doc.At].Writes++
		}
		ch = doc.Channel
	}
	for _, part := range f.Timeline.Steps {
		s := &f.Steps[part.Number-1]
		s.AtLeast += part.AtLeast
		if part.Progress == timeline.Skipped {
			*s = Foreseen{Step: s.Step, WaitsFor: message.Text("skipped: too few requests for a step of its own")}
		}
		if s.Kind == plan.DeployTo {
			f.Deployment = part.Likely
		}
		if part.IsManual {
			f.People++
		}
	}
	for i := range f.Steps {
		s := &f.Steps[i]
		s.From = f.AtLeast
		f.AtLeast += s.AtLeast
		f.Documents += s.Documents
		if s.Phase == plan.Draining {
			f.FirstOut = f.AtLeast
		}
	}
}
