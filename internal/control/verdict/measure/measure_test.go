package measure

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// release has one service with 40 requests and 10 messages a second, and a baseline without failures.
type release struct {
	fleet   *fleetsim.Fleet
	memory  Memory
	decided response.State
	seen    Observation
	stalled sdk.Color // handles no messages
	dropped sdk.Color // the gateway cancels its calls to this colour
}

func newRelease(t *testing.T, phase response.Phase) *release {
	t.Helper()
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\nramp: {steps: [50], hold: 1m}")
	if err != nil {
		t.Fatal(err)
	}
	r := &release{fleet: fleetsim.New(1, time.Unix(1_800_000_000, 0), 1, "order")}
	r.fleet.SetBlueShare(50)
	r.seen.Situation = response.Situation{Plan: p, Phase: response.FirstDrain, Share: sdk.Both(1)}
	r.serve(30, sdk.Neutral)
	r.seen.Phase, r.seen.PublishedAt = phase, r.fleet.Now
	return r
}

// serve lets the requests of a colour fail, and measures every 5 s.
func (r *release) serve(seconds int, failing sdk.Color) (in response.Input) {
	f := r.fleet
	for i := range seconds {
		f.SimulateSecond(40, func(c sdk.Color, seed uint32) {
			f.RandomProcess("order", c).Count(outcome.Call, "Place", c, seed, c == failing, time.Millisecond)
			f.RandomProcess("gateway", sdk.Neutral).Count(outcome.Entry, "", c, seed, c == failing, time.Millisecond)
			if key := (outcome.Key{Kind: outcome.Attempt, Color: outcome.Color(c), Name: "order"}); c == r.dropped {
				f.RandomProcess("gateway", sdk.Neutral).Counts().CountCanceledAttempt(&outcome.Request{Key: key, Seed: seed}, true)
			} else {
				f.RandomProcess("gateway", sdk.Neutral).Count(outcome.Attempt, "order", c, seed, c == failing, 0)
			}
			if c != r.stalled && f.Rand.IntN(4) == 0 {
				f.RandomProcess("order", c).Count(outcome.Message, "pay (base) orders", c, seed, false, 0)
			}
		})
		if i%5 == 4 {
			r.seen.Reports = r.reports()
			r.seen.Counts = baseline.Read(f.Channel, r.seen.Reports, f.Now)
			r.memory, in = Measure(r.memory, r.decided, r.seen, f.Now)
		}
	}
	return in
}

func (r *release) reports() []sdk.Report {
	stall, _ := json.Marshal(progress.Report{Topics: []progress.Topic{{Name: "pay orders", Stalled: 1, StalledFor: 30}}})
	reports := slices.Clone(r.fleet.Reports())
	for i := range reports {
		reports[i].Caps = []string{sdk.KindMQ, progress.Section}
		if reports[i].Identity.Color == r.stalled {
			reports[i].Sections = map[string][]json.RawMessage{progress.Section: {stall}}
		}
	}
	return reports
}

func TestFailuresBecomeFindings(t *testing.T) {
	r := newRelease(t, response.FullLoad)
	in := r.serve(30, sdk.Blue)
	for _, kind := range []finding.Kind{finding.Harm, finding.LeadingHarm, finding.WorseAtShare, finding.WorseLately, finding.FailsMore} {
		f := in.Findings.On(kind, sdk.Blue)
		if !f.IsCertain() || f.Symptom != finding.Failures || f.Work != "requests" || f.Done > f.Offered/5 || in.Findings.On(kind, sdk.Green).Exists() {
			t.Errorf("kind %d: got %+v, want certain failures on blue alone", kind, f)
		}
	}
	if got := in.Findings.First(finding.ServedLately).Unserved().Rate(); math.Abs(got-0.5) > 0.1 {
		t.Errorf("got %v unserved, want half", got)
	}
	if got := r.memory.Summary(message.Text("healthy")).String(); !strings.HasPrefix(got, "worse than before") || !strings.Contains(got, "failed in the release (estimated)") {
		t.Errorf("got the summary %q, want the harm and the tally", got)
	}
	if !r.serve(10, sdk.Neutral).Findings.Has(finding.Episode) || r.serve(30, sdk.Neutral).Findings.Has(finding.Episode, finding.Harm, finding.Excess) {
		t.Error("want an episode that ends some seconds after the failures")
	}
}

func TestStallLeadsOnEitherColourFromTheRampOn(t *testing.T) {
	for phase, want := range map[response.Phase]bool{response.FirstDeployment: false, response.Ramp: true} {
		r := newRelease(t, phase)
		r.stalled = sdk.Blue
		found := r.serve(30, sdk.Neutral).Findings
		if found.Has(finding.LeadingHarm) != want || found.On(finding.StallsAlone, sdk.Blue).Symptom != finding.Undone {
			t.Errorf("phase %d: got %+v, want a stall on blue alone that leads: %t", phase, found, want)
		}
		r.seen.Share.Blue = 0
		if r.serve(5, sdk.Neutral).Findings.Has(finding.Harm) {
			t.Errorf("phase %d: got harm on a colour without a share", phase)
		}
	}
}

func TestCanceledCallsAreHarmOnlyForChangedCode(t *testing.T) {
	for _, unchanged := range [][]string{nil, {"order"}} {
		r := newRelease(t, response.FullLoad)
		r.dropped, r.memory.Relations.Neighbors = sdk.Blue, unchanged
		isFound := r.serve(30, sdk.Neutral).Findings.Has(finding.Harm)
		isShown := Welfare(r.memory, r.seen, sdk.Blue).Has(finding.Harm)
		if want := unchanged == nil; isFound != want || isShown != want {
			t.Errorf("unchanged %v: harm is found: %t, and shown: %t; want %t", unchanged, isFound, isShown, want)
		}
	}
}

func TestAcceptedHarmIsNoFindingButStaysVisible(t *testing.T) {
	r := newRelease(t, response.FullLoad)
	r.serve(40, sdk.Blue)
	r.decided.Accepted = []string{"harm"}
	if found := r.serve(5, sdk.Blue).Findings; found.Has(finding.Harm, finding.Episode) || r.memory.Harm.IsZero() {
		t.Errorf("got %+v and the text %q", found, r.memory.Harm)
	}
}

func TestEachPhaseAddsToItsOwnTotal(t *testing.T) {
	for _, tt := range []struct {
		phase    response.Phase
		accepted []string
		want     [3]bool // old, intended, watched
	}{
		{response.Ramp, nil, [3]bool{0: true}},
		{response.FullLoad, nil, [3]bool{}},
		{response.FullLoad, []string{"order 404"}, [3]bool{1: true}},
		{response.SecondDeployment, nil, [3]bool{2: true}},
	} {
		r := newRelease(t, tt.phase)
		r.decided.Accepted = tt.accepted
		r.serve(30, sdk.Neutral)
		s := r.memory.Totals
		if got := [3]bool{s.Old.Levels != nil, s.Intended.Levels != nil, s.Watched.Levels != nil}; got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
		if got := r.memory.BlindSpot(r.seen.Plan, []string{"order"}); got.IsZero() != tt.want[2] {
			t.Errorf("%+v: got the blind spot %q", tt, got)
		}
	}
}

func TestOnlyTheOldCodeFillsTheBaseline(t *testing.T) {
	for phase, want := range map[response.Phase]bool{response.FirstDeployment: true, response.FullLoad: false} {
		r := newRelease(t, phase)
		r.serve(20, sdk.Blue)
		r.memory.Baseline = nil
		load := r.serve(5, sdk.Blue).Load
		if got := r.memory.Baseline.Users().Failed; got > 0 {
			t.Errorf("phase %d: got %d failures of the new code in the baseline", phase, got)
		}
		if load.HasBaseline != want || (load.RampTraffic > 0) != want || math.Abs(load.Traffic-40) > 5 {
			t.Errorf("phase %d: got %+v", phase, load)
		}
	}
}

func TestHarmContinuesOrReplacesAnEpisode(t *testing.T) {
	now := time.Unix(1_800_000_000, 0).UTC()
	began := now.Add(-time.Hour)
	for name, tt := range map[string]struct {
		phase                   response.Phase
		gap                     time.Duration
		isLasting, wantsLasting bool
		want                    time.Time
	}{
		"lasting harm soon":        {response.Ramp, time.Minute, true, true, began},
		"lasting harm later":       {response.Ramp, 61 * time.Second, true, true, now},
		"a burst soon":             {response.Ramp, time.Minute, false, false, began},
		"a burst later":            {response.Ramp, 61 * time.Second, false, false, time.Time{}},
		"a burst without old code": {response.SecondDeployment, time.Minute, false, true, began},
	} {
		e := Episode{Since: began, SeenAt: now.Add(-tt.gap), Recovery: baseline.Recovery{Harmed: 0.5}}
		o := &Observation{Phase: tt.phase}
		e, isLasting := e.withHarm(&baseline.Harm{IsLasting: tt.isLasting, Since: now}, o, sdk.Blue, now)
		if !e.Since.Equal(tt.want) || isLasting != tt.wantsLasting {
			t.Errorf("%s: got %v and %t, want %v and %t", name, e.Since, isLasting, tt.want, tt.wantsLasting)
		}
	}
}

func TestVerdictJoinsTheList(t *testing.T) {
	r := newRelease(t, response.SecondColor)
	r.seen.Verdict = finding.List{
		{Kind: finding.Worse, Text: message.Text("proof")}, {Kind: finding.Suspect, Name: "a", Text: message.Text("figures")}, {Kind: finding.Suspect, Name: "b"},
	}
	found := r.serve(5, sdk.Neutral).Findings
	if got := fmt.Sprint(found.On(finding.Worse, sdk.Green).Text, found.First(finding.Suspect).Text, found.Names()); got != "proof figures [a b]" {
		t.Errorf("got %q", got)
	}
}

func TestProcessesAreNamed(t *testing.T) {
	var reports []sdk.Report
	for pid, service := range []string{"a", "a", "a", "b"} {
		reports = append(reports, sdk.Report{Identity: sdk.Identity{Service: service, Color: sdk.Blue, Host: "h", PID: pid}})
	}
	for want, got := range map[string]message.Message{
		"a h:0, a h:1, a h:2":            nameProcesses(reports, "a", sdk.Blue),
		"a h:0, a h:1, a h:2 and 1 more": nameProcesses(reports, "gone", sdk.Blue),
		"none of them reports":           nameProcesses(reports, "a", sdk.Green),
	} {
		if got.String() != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEpisodeOutlastsAShortGap(t *testing.T) {
	seen := time.Unix(1_800_000_000, 0)
	for gap, want := range map[time.Duration]bool{10 * time.Second: true, 11 * time.Second: false} {
		if got := (Episode{Since: seen, SeenAt: seen}).withoutHarm(&Observation{}, sdk.Blue, seen.Add(gap)); got.Exists() != want {
			t.Errorf("%v: got %+v, want an episode: %t", gap, got, want)
		}
	}
}

func TestSummaryNamesEachSkippedJobOnce(t *testing.T) {
	m := Memory{Skipped: SkippedJobs{"b"}.With("a", "b")}
	if got, want := m.Summary(message.Text("healthy")).String(), "healthy; closed gates have refused runs of a, b while"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
