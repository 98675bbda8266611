package verdict

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// simulatedRunner takes a simulated fleet through the steps in which the new code is compared with the old.
// [monitor.Respond] makes its decisions, with the baseline and the added holds. Its operator accepts every question.
type simulatedRunner struct {
	*fleetsim.Fleet
	simulateSecond  func()
	setShare        func(percent int)
	hold, verify    time.Duration // 0: as with "hold: auto"
	every           int           // seconds between two verdicts
	stopsAtQuestion bool

	monitor             Monitor
	state               monitor.State
	health              *Health
	question            string
	isAborted, hasAsked bool
}

func (r *simulatedRunner) isStopped() bool { return r.isAborted || r.hasAsked && r.stopsAtQuestion }

func (r *simulatedRunner) publish(share sdk.PerColor[int]) {
	r.setShare(int(math.Round(100 * Part(share, blue))))
}

// judgeNext advances to the next verdict.
func (r *simulatedRunner) judgeNext() {
	for range r.every {
		r.simulateSecond()
	}
	t := Trial{Channel: r.Channel, New: blue, Reports: r.Reports(), Now: r.Now, Accepted: r.state.Accepted, Overload: Span(r.state.Overload)}
	r.health = r.monitor.Judge(context.Background(), t, nil, func(context.Context, string) (string, error) { return "", nil })
}

// respond executes the response to the last verdict, and reports whether the release may proceed.
func (r *simulatedRunner) respond(o measure.Observation) bool {
	h := r.health
	o.Verdict, o.Coverage = nil, finding.Coverage{IsCompared: true, IsStepCleared: h.IsStepCleared, ReportedUntil: h.ReportedUntil}
	for f, exists := range map[finding.Finding]bool{
		{Kind: finding.Worse, Evidence: stats.Certain}:              h.State == Worse,
		{Kind: finding.Different}:                                   h.State == Different,
		{Kind: finding.FailsPlainly, Symptom: finding.Failures}:     h.FailsPlainly,
		{Kind: finding.WorseThanEarlier, Symptom: finding.Failures}: h.Retest == finding.Failures,
		{Kind: finding.WorseThanEarlier, Symptom: finding.Slowness}: h.Retest == finding.Slowness,
	} {
		if exists {
			o.Verdict = append(o.Verdict, f)
		}
	}
	for _, f := range h.Findings {
		o.Verdict = append(o.Verdict, finding.Finding{Kind: finding.Suspect, Name: f.Name})
	}
	a := r.observe(o)
	switch {
	case a.Kind == response.FailGate:
		r.isAborted = true
	case a.Kind == response.Question:
		r.hasAsked, r.question = true, h.String()
		r.state.Accept()
	case a.Kind == response.Store && r.state.Mode().HasOwnShare():
		r.publish(r.state.AddedShare())
	}
	return a.Kind == response.Proceed
}

// observe adds the rules and the counts to an observation, and returns the action of the response.
func (r *simulatedRunner) observe(o measure.Observation) (a response.Action) {
	o.Share, o.PublishedAt = r.Channel.Share, r.Channel.Publish.At
	o.Counts = baseline.Read(r.Channel, r.Reports(), r.Now)
	r.state, a = monitor.Respond(r.state, o, r.Now)
	return a
}

// await blocks a step until the response lets it proceed, or stops the release.
func (r *simulatedRunner) await(o measure.Observation) {
	for !r.isStopped() && r.health != nil && !r.respond(o) && !r.isStopped() {
		r.judgeNext()
	}
}

// takeBaseline begins the release in the first deployment, where the old code has all requests.
func (r *simulatedRunner) takeBaseline(p *plan.Plan) {
	r.state = monitor.Begin(p)
	r.observe(measure.Observation{Plan: p, Phase: response.FirstDeployment, Moment: response.Working, Since: r.Now})
	if len(r.state.Baseline) == 0 {
		panic("the release has no baseline: simulate requests before it")
	}
}

// release runs the ramp "doubling", and then the full load.
func (r *simulatedRunner) release() {
	hold := "auto"
	if r.hold > 0 {
		hold = r.hold.String()
	}
	r.runSteps(fmt.Sprintf("ramp: {steps: doubling, hold: %s}\nverify: {hold: %s}", hold, r.verify), response.FullLoad)
}

func (r *simulatedRunner) runSteps(lines string, last response.Phase) {
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {command: none}\n" + lines)
	if err != nil {
		panic(err)
	}
	r.takeBaseline(p)
	for _, step := range p.Steps() {
		o := measure.Observation{Plan: p, Step: step, Phase: response.PhaseOf(step), Moment: response.Before, Since: r.Now}
		if o.Phase < response.Ramp || o.Phase > last {
			continue
		}
		r.await(o)
		if step.Kind == plan.Share && !r.isStopped() {
			r.publish(step.Share)
		}
		for o.Moment, o.Since = response.Holding, r.Now; !r.isStopped() && r.isHolding(o); r.respond(o) {
			r.judgeNext()
		}
		r.state.EndHold(step.Hold, r.Now)
		r.state.EndStep()
	}
}

func (r *simulatedRunner) isHolding(o measure.Observation) bool {
	held := r.Now.Sub(o.Since)
	return r.state.Mode().HasOwnShare() || held < o.Step.Hold || held < o.Step.MaxHold && !r.health.IsStepCleared
}
