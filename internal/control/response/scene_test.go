package response

import (
	"cmp"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var now = time.Unix(1_800_000_000, 0)

const (
	blue, green = sdk.Blue, sdk.Green
	second      = time.Second
)

// edit changes the state or the input of a decision.
type edit func(*decider)

func split(bluePercent int) Share { return Share{Blue: bluePercent, Green: 100 - bluePercent} }

// at returns a release without findings that waits before a step. Its share has been in force for 30 s.
func at(phase Phase, bluePercent int, edits ...edit) *decider {
	p, _ := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\nverify: {witness: true}\nramp: {steps: [10, 50], hold: 1m}")
	d := &decider{&Input{Now: now}, State{Carried: 1, MayWitness: true}}
	d.Situation = Situation{Plan: p, Phase: phase, Share: split(bluePercent), CanRestore: true}
	d.Load = finding.Load{Traffic: 40, UsualTraffic: 30, HasBaseline: true}
	for _, step := range p.Steps() {
		if PhaseOf(step) == min(phase, SecondColor) {
			d.Step = step
		}
	}
	if Table[phase][Worse] != NoReaction {
		d.Coverage = finding.Coverage{IsCompared: true, ReportedUntil: now}
	}
	if phase == LastWatch {
		d.Moment = After
	}
	held(30 * second)(d)
	for _, e := range edits {
		e(d)
	}
	return d
}

func held(length time.Duration) edit {
	return func(d *decider) { d.PublishedAt, d.Since = now.Add(-length), now.Add(-length) }
}

func with(f finding.Finding) edit { return func(d *decider) { d.Findings = append(d.Findings, f) } }

func found(kind finding.Kind, color sdk.Color, evidence float64) edit {
	return with(finding.Finding{Kind: kind, Color: color, Evidence: evidence, Name: "order", Text: message.Text("figures")})
}

func served(color sdk.Color, done, offered int64) edit {
	return with(finding.Finding{Kind: finding.ServedAtShare, Color: color, Offered: offered, Done: done})
}

// suffers adds the leading harm, which has lasted for a time.
func suffers(color sdk.Color, symptom finding.Symptom, lasted time.Duration) edit {
	return func(d *decider) {
		for _, kind := range []finding.Kind{finding.Harm, finding.LeadingHarm} {
			with(finding.Finding{Kind: kind, Symptom: symptom, Color: color, Evidence: stats.Certain, Since: now, Text: message.Text("harm")})(d)
		}
		with(finding.Finding{Kind: finding.Episode, Since: now.Add(-lasted)})(d)
	}
}

func fails(color sdk.Color, lasted time.Duration) edit {
	return suffers(color, finding.Failures, lasted)
}

// during sets the mode, and brings its share into force.
func during(m ModeState) edit { return func(d *decider) { d.state.Current, d.Share = m, m.share() } }

func move(before, to int) Move {
	return Move{Share: split(to), Before: split(before), From: split(before), Unserved: stats.Counts{Bad: 100, Total: 400}}
}

func suspecting(c Cause) edit { return during(InExperiment{Move: move(100, 50), Suspect: c}) }
func undraining(c Cause) edit {
	return during(InExperiment{Move: move(20, 50), Suspect: c, TakesDrainBack: true})
}
func while(m Moment) edit       { return func(d *decider) { d.Moment = m } }
func tried(a Attempts) edit     { return func(d *decider) { d.state.Attempts = a } }
func carried(load float64) edit { return func(d *decider) { d.state.Carried = load } }
func accepted(name string) edit { return func(d *decider) { d.state.Accepted = []string{name} } }
func extended(times int) edit   { return func(d *decider) { d.state.Completion.Extensions = times } }
func stuckAt(percent int) edit {
	return func(d *decider) { d.Share, d.HasPublishFailed = split(percent), true }
}
func rush(d *decider)           { d.Load.Growth = 2 }
func told(d *decider)           { d.state.Told.Phase = d.Phase }
func byHand(d *decider)         { d.IsByHand = true }
func unreadable(d *decider)     { d.IsUnreadable = true }
func uncompared(d *decider)     { d.Coverage = finding.Coverage{} }
func withoutWitness(d *decider) { d.state.MayWitness = false }
func withQueues(d *decider)     { d.Load.HasBackgroundWork = true }

func approaching(d *decider) {
	d.state.Current = InApproach{d.Share}
	d.state.Approach.HasBegun = true
}

var (
	suspect              = found(finding.Suspect, blue, 0)
	plainly              = found(finding.FailsPlainly, blue, 0)
	greenToo             = found(finding.Harm, green, stats.Certain)
	blueToo              = found(finding.Harm, blue, stats.Certain)
	slower               = with(finding.Finding{Kind: finding.WorseThanEarlier, Symptom: finding.Slowness})
	failsMoreThanEarlier = with(finding.Finding{Kind: finding.WorseThanEarlier, Symptom: finding.Failures})
)

// rules has a pattern for the decision in each scene. It matches the action, the next mode, the sentence and the state.
type rules map[string]struct {
	scene *decider
	want  string
}

func (r rules) check(t *testing.T) {
	t.Helper()
	kinds := []string{"stay", "proceed", "tell", "store", "ask", "fail", "deploy", "dismiss"}
	for name, tt := range r {
		s, a := Decide(tt.scene.state, *tt.scene.Input)
		got := fmt.Sprintf("%s %s: %s [%s] %+v", kinds[a.Kind], cmp.Or(s.Mode(), "follow"), a.Event.Sentence(), a.Event.Cause, s)
		if !regexp.MustCompile("^" + tt.want).MatchString(got) {
			t.Errorf("%s: got %s\nwant %s", name, got, tt.want)
		}
	}
}
