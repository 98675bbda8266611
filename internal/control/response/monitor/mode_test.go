package monitor

import (
	"flag"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var update = flag.Bool("update", false, "write the diagram into modes.md")

// scene is the last half minute of a release at 40 requests a second, whose baseline has no failures.
type scene struct {
	phase   response.Phase
	blue    int // percent of the requests
	fails   sdk.PerColor[float64]
	verdict finding.List
	moment  response.Moment
	mode    response.ModeState // its share is in force
	edit    func(*State, *measure.Observation)
}

func shareOfBlue(percent int) response.Share {
	return response.Share{Blue: percent, Green: 100 - percent}
}

func failing(blue, green float64) sdk.PerColor[float64] {
	return sdk.PerColor[float64]{Blue: blue, Green: green}
}

func (sc scene) build(t *testing.T) (State, measure.Observation, time.Time) {
	s := newScript(t, sc.phase, shareOfBlue(sc.blue))
	f := fleetsim.New(1, s.now, 1, "order")
	serve := func(percent int, fails sdk.PerColor[float64]) baseline.Counts {
		f.SetBlueShare(percent)
		for range 35 {
			f.SimulateSecond(40, func(c sdk.Color, seed uint32) {
				hasFailed := f.Rand.Float64() < fails.Of(c)
				f.RandomProcess("order", c).Count(outcome.Call, "Place", c, seed, hasFailed, time.Millisecond)
				f.RandomProcess("gateway", sdk.Neutral).Count(outcome.Entry, "", c, seed, hasFailed, time.Millisecond)
			})
		}
		return baseline.Read(f.Channel, f.Reports(), f.Now)
	}
	s.state.Baseline = serve(50, failing(0, 0)).Sample(time.Time{}, sdk.Blue, sdk.Green)
	s.state.Carried = 1
	s.state.Told.Phase = sc.phase
	o := s.seen
	o.PublishedAt, o.Since, o.Moment, o.CanRestore = f.Now, f.Now, sc.moment, true
	o.Counts, o.Reports = serve(sc.blue, sc.fails), f.Reports()
	for _, step := range o.Plan.Steps() {
		if response.PhaseOf(step) == min(sc.phase, response.SecondColor) {
			o.Step = step
		}
	}
	if response.Table[sc.phase][response.Worse] != response.NoReaction {
		o.Verdict, o.Coverage = sc.verdict, finding.Coverage{IsCompared: true, ReportedUntil: f.Now}
	}
	mode := encodeMode(sc.mode)
	mode.Share = o.Share
	s.state.Current = mode.decode(sdk.Blue)
	if sc.fails.Blue > 0 {
		s.state.Episode = measure.Episode{Since: f.Now.Add(-2 * time.Minute), SeenAt: f.Now}
	}
	if sc.edit != nil {
		sc.edit(&s.state, &o)
	}
	return s.state, o, f.Now
}

var (
	worse        = finding.List{{Kind: finding.Worse, Service: "order", Evidence: stats.Certain, Text: message.Text("worse")}}
	plainly      = suspicionWith(finding.FailsPlainly, finding.Failures)
	bystander    = finding.List{{Kind: finding.BystanderAlone, Name: "search failures"}}
	avoidance    = response.InAvoidance{Move: leaving(50)}
	approach     = response.InApproach{}
	fallback     = response.InFallback{Move: leaving(50)}
	comparison   = response.InExperiment{Move: leaving(100)}
	restoration  = response.InExperiment{Move: leaving(20), Suspect: response.Load, TakesDrainBack: true}
	newWitness   = response.InWitness{Move: leaving(100)}
	oldWitness   = response.InExperiment{Move: leaving(100), HasWitness: true}
	dismissal    = response.InDismissal{}
	equalLoad    = sdk.Both(1)
	sparingBlue  = sparing(sdk.Blue, 120, 400)
	sparingGreen = sparing(sdk.Green, 120, 400)
)

func leaving(blue int) response.Move { return response.Move{Before: shareOfBlue(blue)} }

func sparing(color sdk.Color, bad, total int64) response.InSparing {
	return response.InSparing{Color: color, Before: equalLoad, From: equalLoad, Unserved: stats.Counts{Bad: bad, Total: total}}
}

func modeOf(m response.ModeState) response.Mode { return response.State{Current: m}.Mode() }

func byHand(_ *State, o *measure.Observation)       { o.IsByHand = true }
func endsApproach(s *State, _ *measure.Observation) { s.Approach.HasBegun = true }

func withoutGreen(_ *State, o *measure.Observation) {
	o.Reports = slices.DeleteFunc(o.Reports, func(r sdk.Report) bool { return r.Identity.Color == sdk.Green })
}

// transitions has each change of the mode, and the cases in which a mode must stay.
var transitions = []struct {
	when  string
	scene scene
	to    response.Mode
	kind  response.ActionKind
	blue  int // percent in the mode afterwards; -1: there is none
}{
	{"a step needs smaller shares first", scene{phase: response.FirstDrain, blue: 50}, response.Approaching, response.Store, 40},
	{"new code seems to fail", scene{phase: response.Ramp, blue: 50, verdict: plainly}, response.FallingBack, response.Store, 10},
	{"harm, and the old code can serve", scene{phase: response.FullLoad, blue: 100, fails: failing(0.3, 0)}, response.Experimenting, response.Store, 85},
	{"blue suffers alone", scene{phase: response.LastWatch, blue: 50, fails: failing(0.6, 0)}, response.Sparing, response.Store, 0},
	{"green suffers alone", scene{phase: response.LastWatch, blue: 50, fails: failing(0, 0.6), verdict: worse}, response.Sparing, response.Store, 100},
	{"harm lasts, and no witness is left", scene{phase: response.LastWatch, blue: 50, fails: failing(0.3, 0.3), edit: func(s *State, o *measure.Observation) { s.MayWitness, o.Patience = false, time.Minute }}, response.Stopping, response.FailGate, -1},
	{"both suffer alike", scene{phase: response.LastWatch, blue: 50, fails: failing(0.3, 0.3)}, response.Following, response.DeployWitness, -1},
	{"green suffers less", scene{phase: response.LastWatch, blue: 50, fails: failing(0.7, 0.2)}, response.Following, response.Stay, -1},
	{"green has had no request yet", scene{phase: response.SecondDeployment, blue: 100, fails: failing(0.6, 0), moment: response.Working}, response.Following, response.Stay, -1},

	{"the last share has passed", scene{phase: response.FirstDrain, blue: 0, mode: approach, edit: endsApproach}, response.Following, response.Store, -1},
	{"harm in the load test", scene{phase: response.FirstDrain, blue: 20, fails: failing(0, 0.3), mode: approach}, response.Experimenting, response.Store, 50},
	{"new code seems to fail", scene{phase: response.SecondColor, blue: 75, verdict: plainly, mode: approach}, response.FallingBack, response.Store, 91},
	{"green suffers alone", scene{phase: response.SecondColor, blue: 90, verdict: worse, mode: approach}, response.Sparing, response.Store, 100},

	{"the suspicion passes", scene{phase: response.Ramp, blue: 10, mode: fallback}, response.Resuming, response.Store, 50},
	{"users fare worse", scene{phase: response.Ramp, blue: 10, fails: failing(0, 0.5), verdict: suspicion, mode: fallback}, response.Resuming, response.Store, 50},
	{"green suffers alone", scene{phase: response.SecondColor, blue: 90, verdict: worse, mode: fallback}, response.Sparing, response.Store, 100},
	{"share by hand", scene{phase: response.Ramp, blue: 10, mode: fallback, edit: byHand}, response.Following, response.Store, -1},

	{"users recover", scene{phase: response.FullLoad, blue: 85, mode: comparison}, response.Resuming, response.Store, 100},
	{"users fare worse", scene{phase: response.FullLoad, blue: 85, fails: failing(0.25, 1), mode: comparison}, response.Resuming, response.Store, 100},
	{"both suffer", scene{phase: response.FullLoad, blue: 85, fails: failing(1, 1), mode: comparison}, response.Experimenting, response.Store, 50},
	{"only the new code of the service runs", scene{phase: response.FullLoad, blue: 85, fails: failing(1, 1), mode: comparison, edit: withoutGreen}, response.Experimenting, response.Stay, 85},
	{"the load test begins again", scene{phase: response.FirstDrain, blue: 50, mode: restoration, edit: endsApproach}, response.Approaching, response.Store, 40},
	{"a half is too small", scene{phase: response.FirstDrain, blue: 50, mode: restoration, edit: func(s *State, _ *measure.Observation) { s.Attempts.ExpectsRelapse = true }}, response.Stopping, response.FailGate, -1},
	{"the witness does worse", scene{phase: response.FullLoad, blue: 50, fails: failing(0.25, 1), mode: oldWitness, moment: response.Asking}, response.Dismissing, response.Store, 100},
	{"green suffers alone", scene{phase: response.SecondColor, blue: 50, verdict: worse, mode: comparison}, response.Sparing, response.Store, 100},
	{"share by hand", scene{phase: response.FullLoad, blue: 85, mode: comparison, edit: byHand}, response.Following, response.Store, -1},

	{"both suffer in the ramp", scene{phase: response.Ramp, blue: 10, fails: failing(0.5, 0.5), mode: fallback}, response.Experimenting, response.Store, 0},
	{"both suffer in the ramp", scene{phase: response.Ramp, blue: 50, fails: failing(1, 1), mode: response.InResumption{}}, response.Experimenting, response.Store, 0},

	{"blue is not open yet", scene{phase: response.SecondColor, blue: 50, fails: failing(1, 1), mode: response.InResumption{}, moment: response.Working, edit: func(_ *State, o *measure.Observation) { o.Share = shareOfBlue(0) }}, response.Resuming, response.Stay, 50},
	{"the share is back", scene{phase: response.Ramp, blue: 50, mode: response.InResumption{}}, response.Following, response.Store, -1},

	{"the old code does no worse", scene{phase: response.FullLoad, blue: 90, fails: failing(0.5, 0), mode: newWitness, edit: func(_ *State, o *measure.Observation) { o.PublishedAt = o.PublishedAt.Add(-10 * time.Second) }}, response.Experimenting, response.Store, 50},
	{"the old code does worse", scene{phase: response.FullLoad, blue: 90, fails: failing(0.25, 1), verdict: worse, mode: newWitness}, response.Dismissing, response.Store, 100},
	{"the old code begins well", scene{phase: response.FullLoad, blue: 90, fails: failing(0.5, 0), mode: newWitness}, response.Witnessing, response.Stay, 90},
	{"it is too early to tell", scene{phase: response.FullLoad, blue: 90, fails: failing(1, 1), mode: newWitness}, response.Witnessing, response.Stay, 90},
	{"the new code is convicted", scene{phase: response.FullLoad, blue: 90, fails: failing(1, 0), verdict: worse, mode: newWitness}, response.Witnessing, response.FailGate, 90},
	{"its share cannot be published", scene{phase: response.FullLoad, blue: 90, mode: newWitness, edit: func(_ *State, o *measure.Observation) { o.HasPublishFailed = true }}, response.Resuming, response.Store, 100},
	{"share by hand", scene{phase: response.FullLoad, blue: 90, mode: newWitness, edit: byHand}, response.Following, response.Store, -1},

	{"green gets the new code again", scene{phase: response.FullLoad, blue: 100, mode: dismissal}, response.Following, response.DismissWitness, -1},
	{"the release is paused", scene{phase: response.FullLoad, blue: 100, mode: dismissal, moment: response.Halted}, response.Dismissing, response.Stay, 100},

	{"users recover", scene{phase: response.SecondColor, blue: 0, mode: sparingBlue}, response.Sparing, response.Question, 0},
	{"users fare worse", scene{phase: response.SecondColor, blue: 0, fails: failing(0, 0.8), mode: sparingBlue}, response.Sparing, response.Store, 50},
	{"blue suffers too", scene{phase: response.SecondColor, blue: 100, fails: failing(0.3, 0), mode: sparingGreen}, response.Sparing, response.DeployWitness, 100},
	{"green suffers too", scene{phase: response.SecondColor, blue: 0, fails: failing(0, 0.3), mode: sparing(sdk.Blue, 8, 40)}, response.Resuming, response.Store, 50},
	{"green suffers less than blue did", scene{phase: response.SecondColor, blue: 0, fails: failing(0, 0.3), mode: sparingBlue}, response.Sparing, response.Stay, 0},
	{"promote", scene{phase: response.SecondColor, blue: 0, mode: sparingBlue, edit: func(s *State, _ *measure.Observation) { s.Accepted = []string{"processes"} }}, response.Resuming, response.Store, 50},
	{"the share cannot be published", scene{phase: response.SecondColor, blue: 0, mode: sparingBlue, edit: func(_ *State, o *measure.Observation) { o.Share = equalLoad }}, response.Stopping, response.FailGate, -1},

	{"a bystander suffers on one colour", scene{phase: response.Ramp, blue: 50, verdict: bystander}, response.Avoiding, response.Store, 0},
	{"a bystander suffers on one colour", scene{phase: response.Ramp, blue: 5, verdict: bystander, mode: approach}, response.Avoiding, response.Store, 0},
	{"a bystander suffers on one colour", scene{phase: response.Ramp, blue: 10, verdict: bystander, mode: fallback}, response.Avoiding, response.Store, 0},
	{"a bystander suffers on one colour", scene{phase: response.FullLoad, blue: 85, verdict: bystander, mode: comparison}, response.Avoiding, response.Store, 0},
	{"promote", scene{phase: response.Ramp, blue: 0, mode: avoidance}, response.Resuming, response.Store, 50},
	{"share by hand", scene{phase: response.Ramp, blue: 0, mode: avoidance, edit: byHand}, response.Following, response.Store, -1},
	{"green suffers alone", scene{phase: response.SecondColor, blue: 100, verdict: worse, mode: avoidance}, response.Sparing, response.Store, 100},
}

var modeNames = map[response.Mode]string{
	response.Following: "Following", response.Approaching: "Approaching", response.FallingBack: "FallingBack", response.Experimenting: "Experimenting", response.Resuming: "Resuming",
	response.Witnessing: "Witnessing", response.Dismissing: "Dismissing", response.Sparing: "Sparing", response.Stopping: "Stopping", response.Avoiding: "Avoiding",
}

func arrow(from response.ModeState, to response.Mode) string {
	return modeNames[modeOf(from)] + " --> " + modeNames[to]
}

func TestTransitions(t *testing.T) {
	for _, tt := range transitions {
		s, a := Respond(tt.scene.build(t))
		blue := -1
		if s.Mode().HasOwnShare() {
			blue = int(math.Round(100 * ramp.PartOf(s.AddedShare(), sdk.Blue)))
		}
		if s.Mode() != tt.to || a.Kind != tt.kind || blue != tt.blue {
			t.Errorf("%s, %s: got %s, action %d (%s) and %d %% for blue; want action %d and %d %%",
				arrow(tt.scene.mode, tt.to), tt.when, modeNames[s.Mode()], a.Kind, a.Event.Sentence(), blue, tt.kind, tt.blue)
		}
	}
}

// Other failures and verdicts in the scenes of the table lead to no transition that the diagram lacks.
func TestTableHasAllTransitions(t *testing.T) {
	known := map[string]bool{}
	for _, tt := range transitions {
		known[arrow(tt.scene.mode, tt.to)] = true
	}
	property.Check(t, func(r *rapid.T) {
		sc := rapid.SampledFrom(transitions).Draw(r, "row").scene
		rates := rapid.SampledFrom([]float64{0, 0.3, 1})
		sc.fails = failing(rates.Draw(r, "blue"), rates.Draw(r, "green"))
		sc.verdict = rapid.SampledFrom([]finding.List{{}, suspicion, plainly, worse}).Draw(r, "verdict")
		before, o, now := sc.build(t)
		s, _ := Respond(before, o, now)
		if name := arrow(sc.mode, s.Mode()); s.Mode() != before.Mode() && !known[name] {
			r.Fatalf("the table lacks %s", name)
		}
	})
}

func TestModeDiagramIsUpToDate(t *testing.T) {
	const start, end = "```mermaid\n", "```\n"
	var arrows []string
	labels := map[string][]string{}
	for _, tt := range transitions {
		if name := arrow(tt.scene.mode, tt.to); modeOf(tt.scene.mode) != tt.to {
			if labels[name] == nil {
				arrows = append(arrows, name)
			}
			labels[name] = append(labels[name], tt.when)
		}
	}
	var want strings.Builder
	want.WriteString("stateDiagram-v2\n    [*] --> Following\n    Following --> Witnessing: the old code is deployed again\n    Stopping --> Following: retry\n")
	for _, name := range arrows {
		fmt.Fprintf(&want, "    %s: %s\n", name, strings.Join(labels[name], ", or "))
	}
	const page = "../modes.md"
	text, err := os.ReadFile(page)
	head, rest, _ := strings.Cut(string(text), start)
	got, tail, _ := strings.Cut(rest, end)
	if err == nil && *update {
		got, err = want.String(), os.WriteFile(page, []byte(head+start+want.String()+end+tail), 0o600)
	}
	if err != nil || got != want.String() {
		t.Errorf("%s is out of date (%v): run this test with -update", page, err)
	}
}
