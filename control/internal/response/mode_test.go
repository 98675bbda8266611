package response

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

	"github.com/bluegreen-go/bluegreen/control/internal/baseline"
	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/internal/stats"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var update = flag.Bool("update", false, "write the diagram into modes.md and docs/response.md")

// scene is the last half minute of a release at 40 requests a second, whose baseline has no failures.
type scene struct {
	phase   Phase
	blue    int // percent of the requests
	fails   sdk.PerColor[float64]
	verdict Verdict
	moment  Moment
	hold    Hold // its share is in force
	edit    func(*State, *Observation)
}

func shareOfBlue(percent int) Share { return Share{Blue: percent, Green: 100 - percent} }

func failing(blue, green float64) sdk.PerColor[float64] {
	return sdk.PerColor[float64]{Blue: blue, Green: green}
}

func (sc scene) build(t *testing.T) (State, Observation, time.Time) {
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
	s.state.NotifiedIn = sc.phase
	o := s.seen
	o.PublishedAt, o.Since, o.Moment, o.CanRestore = f.Now, f.Now, sc.moment, true
	o.Counts, o.Reports = serve(sc.blue, sc.fails), f.Reports()
	for _, step := range o.Plan.Steps() {
		if PhaseOf(step) == min(sc.phase, SecondColor) {
			o.Step = step
		}
	}
	if sc.verdict.ReportedUntil = f.Now; Table[sc.phase][Worse] != NoReaction {
		o.Verdict = &sc.verdict
	}
	if s.state.Hold = sc.hold; sc.hold.Purpose != Following {
		s.state.Hold.Share = o.Share
	}
	if sc.fails.Blue > 0 {
		s.state.Episode = Episode{Since: f.Now.Add(-2 * witnessDelay), SeenAt: f.Now}
	}
	if sc.edit != nil {
		sc.edit(&s.state, &o)
	}
	return s.state, o, f.Now
}

var (
	worse        = Verdict{Failure: "worse", Service: "order"}
	plainly      = Verdict{Names: suspicion.Names, FailsPlainly: true}
	approach     = Hold{Purpose: Approaching}
	fallback     = Hold{Purpose: FallingBack, Before: shareOfBlue(50)}
	comparison   = Hold{Purpose: Experimenting, Before: shareOfBlue(100)}
	restoration  = Hold{Purpose: storedRestore, Suspect: Load, Before: shareOfBlue(20)}
	newWitness   = Hold{Purpose: Experimenting, Suspect: OldCode, IsWitness: true, Before: shareOfBlue(100)}
	oldWitness   = Hold{Purpose: Experimenting, IsWitness: true, Before: shareOfBlue(100)}
	dismissal    = Hold{Purpose: Resuming, IsWitness: true}
	sparingBlue  = sparing(sdk.Blue)
	sparingGreen = sparing(sdk.Green)
)

func sparing(color sdk.Color) Hold {
	return Hold{Purpose: Experimenting, Suspect: Processes, Spared: color, Before: equalLoad, Trial: Trial{equalLoad, stats.Counts{Bad: 120, Total: 400}}}
}

func byHand(_ *State, o *Observation)       { o.IsByHand = true }
func endsApproach(s *State, _ *Observation) { s.Approach.HasBegun = true }

func withoutGreen(_ *State, o *Observation) {
	o.Reports = slices.DeleteFunc(o.Reports, func(r sdk.Report) bool { return r.Identity.Color == sdk.Green })
}

// transitions has each change of the mode, and the cases in which a mode must stay.
var transitions = []struct {
	when  string
	scene scene
	to    Mode
	kind  ActionKind
	blue  int // percent in the hold afterwards; -1: there is none
}{
	{"a step needs smaller shares first", scene{phase: FirstDrain, blue: 50}, Approaching, Store, 40},
	{"new code seems to fail", scene{phase: Ramp, blue: 50, verdict: plainly}, FallingBack, Store, 10},
	{"harm, and the old code can serve", scene{phase: FullLoad, blue: 100, fails: failing(0.3, 0)}, Experimenting, Store, 85},
	{"blue suffers alone", scene{phase: LastWatch, blue: 50, fails: failing(0.6, 0)}, Sparing, Store, 0},
	{"green suffers alone", scene{phase: LastWatch, blue: 50, fails: failing(0, 0.6), verdict: worse}, Sparing, Store, 100},
	{"harm lasts, and no witness is left", scene{phase: LastWatch, blue: 50, fails: failing(0.3, 0.3), edit: func(s *State, _ *Observation) { s.MayWitness = false }}, Stopping, FailGate, -1},
	{"both suffer alike", scene{phase: LastWatch, blue: 50, fails: failing(0.3, 0.3)}, Following, DeployWitness, -1},
	{"green suffers less", scene{phase: LastWatch, blue: 50, fails: failing(0.7, 0.2)}, Following, Stay, -1},
	{"green has had no request yet", scene{phase: SecondDeployment, blue: 100, fails: failing(0.6, 0), moment: Working}, Following, Stay, -1},

	{"the last share has passed", scene{phase: FirstDrain, blue: 0, hold: approach, edit: endsApproach}, Following, Store, -1},
	{"harm in the load test", scene{phase: FirstDrain, blue: 20, fails: failing(0, 0.3), hold: approach}, Experimenting, Store, 50},
	{"new code seems to fail", scene{phase: SecondColor, blue: 75, verdict: plainly, hold: approach}, FallingBack, Store, 91},
	{"green suffers alone", scene{phase: SecondColor, blue: 90, verdict: worse, hold: approach}, Sparing, Store, 100},

	{"the suspicion passes", scene{phase: Ramp, blue: 10, hold: fallback}, Resuming, Store, 50},
	{"users fare worse", scene{phase: Ramp, blue: 10, fails: failing(0, 0.5), verdict: suspicion, hold: fallback}, Resuming, Store, 50},
	{"green suffers alone", scene{phase: SecondColor, blue: 90, verdict: worse, hold: fallback}, Sparing, Store, 100},
	{"share by hand", scene{phase: Ramp, blue: 10, hold: fallback, edit: byHand}, Following, Store, -1},

	{"users recover", scene{phase: FullLoad, blue: 85, hold: comparison}, Resuming, Store, 100},
	{"users fare worse", scene{phase: FullLoad, blue: 85, fails: failing(0.25, 1), hold: comparison}, Resuming, Store, 100},
	{"both suffer", scene{phase: FullLoad, blue: 85, fails: failing(1, 1), hold: comparison}, Experimenting, Store, 50},
	{"only the new code of the service runs", scene{phase: FullLoad, blue: 85, fails: failing(1, 1), hold: comparison, edit: withoutGreen}, Experimenting, Stay, 85},
	{"the load test begins again", scene{phase: FirstDrain, blue: 50, hold: restoration, edit: endsApproach}, Approaching, Store, 40},
	{"a half is too small", scene{phase: FirstDrain, blue: 50, hold: restoration, edit: func(s *State, _ *Observation) { s.Attempts.ExpectsRelapse = true }}, Stopping, FailGate, -1},
	{"the witness does worse", scene{phase: FullLoad, blue: 50, fails: failing(0.25, 1), hold: oldWitness, moment: Asking}, Dismissing, Store, 100},
	{"green suffers alone", scene{phase: SecondColor, blue: 50, verdict: worse, hold: comparison}, Sparing, Store, 100},
	{"share by hand", scene{phase: FullLoad, blue: 85, hold: comparison, edit: byHand}, Following, Store, -1},

	{"blue is not open yet", scene{phase: SecondColor, blue: 50, fails: failing(1, 1), hold: Hold{Purpose: Resuming}, moment: Working, edit: func(_ *State, o *Observation) { o.Share = shareOfBlue(0) }}, Resuming, Stay, 50},
	{"the share is back", scene{phase: Ramp, blue: 50, hold: Hold{Purpose: Resuming}}, Following, Store, -1},

	{"the old code does no worse", scene{phase: FullLoad, blue: 90, fails: failing(0.5, 0), hold: newWitness}, Experimenting, Store, 50},
	{"the old code does worse", scene{phase: FullLoad, blue: 90, fails: failing(0.25, 1), verdict: worse, hold: newWitness}, Dismissing, Store, 100},
	{"it is too early to tell", scene{phase: FullLoad, blue: 90, fails: failing(1, 1), hold: newWitness}, Witnessing, Stay, 90},
	{"the new code is convicted", scene{phase: FullLoad, blue: 90, fails: failing(1, 0), verdict: worse, hold: newWitness}, Witnessing, FailGate, 90},
	{"its share cannot be published", scene{phase: FullLoad, blue: 90, hold: newWitness, edit: func(_ *State, o *Observation) { o.HasHoldFailed = true }}, Resuming, Store, 100},
	{"share by hand", scene{phase: FullLoad, blue: 90, hold: newWitness, edit: byHand}, Following, Store, -1},

	{"green gets the new code again", scene{phase: FullLoad, blue: 100, hold: dismissal}, Following, DismissWitness, -1},
	{"the release is paused", scene{phase: FullLoad, blue: 100, hold: dismissal, moment: Halted}, Dismissing, Stay, 100},

	{"users recover", scene{phase: SecondColor, blue: 0, hold: sparingBlue}, Sparing, Question, 0},
	{"users fare worse", scene{phase: SecondColor, blue: 0, fails: failing(0, 0.8), hold: sparingBlue}, Sparing, Store, 50},
	{"blue suffers too", scene{phase: SecondColor, blue: 100, fails: failing(0.3, 0), hold: sparingGreen}, Sparing, DeployWitness, 100},
	{"green suffers too", scene{phase: SecondColor, blue: 0, fails: failing(0, 0.3), hold: sparingBlue, edit: func(s *State, _ *Observation) { s.Hold.Trial.Unserved = stats.Counts{Bad: 8, Total: 40} }}, Resuming, Store, 50},
	{"green suffers less than blue did", scene{phase: SecondColor, blue: 0, fails: failing(0, 0.3), hold: sparingBlue}, Sparing, Stay, 0},
	{"promote", scene{phase: SecondColor, blue: 0, hold: sparingBlue, edit: func(s *State, _ *Observation) { s.Accepted = []string{processesFinding} }}, Resuming, Store, 50},
	{"the share cannot be published", scene{phase: SecondColor, blue: 0, hold: sparingBlue, edit: func(_ *State, o *Observation) { o.Share = equalLoad }}, Stopping, FailGate, -1},
}

var modeNames = map[Mode]string{
	Following: "Following", Approaching: "Approaching", FallingBack: "FallingBack", Experimenting: "Experimenting", Resuming: "Resuming",
	Witnessing: "Witnessing", Dismissing: "Dismissing", Sparing: "Sparing", Stopping: "Stopping",
}

func arrow(from Hold, to Mode) string {
	return modeNames[State{Hold: from}.Mode()] + " --> " + modeNames[to]
}

func TestTransitions(t *testing.T) {
	for _, tt := range transitions {
		s, a := Respond(tt.scene.build(t))
		blue := -1
		if s.Mode().HasOwnShare() {
			blue = int(math.Round(100 * ramp.PartOf(s.Hold.Share, sdk.Blue)))
		}
		if s.Mode() != tt.to || a.Kind != tt.kind || blue != tt.blue {
			t.Errorf("%s, %s: got %s, action %d (%s) and %d %% for blue; want action %d and %d %%",
				arrow(tt.scene.hold, tt.to), tt.when, modeNames[s.Mode()], a.Kind, a.Event.Sentence(), blue, tt.kind, tt.blue)
		}
	}
}

// Other failures and verdicts in the scenes of the table lead to no transition that the diagram lacks.
func TestTableHasAllTransitions(t *testing.T) {
	known := map[string]bool{}
	for _, tt := range transitions {
		known[arrow(tt.scene.hold, tt.to)] = true
	}
	property.Check(t, func(r *rapid.T) {
		sc := rapid.SampledFrom(transitions).Draw(r, "row").scene
		rates := rapid.SampledFrom([]float64{0, 0.3, 1})
		sc.fails = failing(rates.Draw(r, "blue"), rates.Draw(r, "green"))
		sc.verdict = rapid.SampledFrom([]Verdict{{}, suspicion, plainly, worse}).Draw(r, "verdict")
		before, o, now := sc.build(t)
		s, _ := Respond(before, o, now)
		if name := arrow(sc.hold, s.Mode()); s.Mode() != before.Mode() && !known[name] {
			r.Fatalf("the table lacks %s", name)
		}
	})
}

func TestModeDiagramIsUpToDate(t *testing.T) {
	const start, end = "```mermaid\n", "```\n"
	var arrows []string
	labels := map[string][]string{}
	for _, tt := range transitions {
		if name := arrow(tt.scene.hold, tt.to); (State{Hold: tt.scene.hold}).Mode() != tt.to {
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
	for _, page := range []string{"modes.md", "../../../docs/response.md"} {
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
}

func TestSparingMovesOnlyWhatAHalfHasCarried(t *testing.T) {
	for growth, want := range map[float64]Share{1: {Green: 1}, 1.25: shareOfBlue(20), 3: equalLoad} {
		r := &responder{state: State{Carried: 1}, seen: Observation{Share: equalLoad}, growth: baseline.Growth{Recent: growth}}
		if got := r.carriedShare(sdk.Green); got != want {
			t.Errorf("%v times the traffic: got %v, want %v", growth, got, want)
		}
	}
}
