package monitor

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// script feeds the response one verdict every 5 s, and publishes its shares.
type script struct {
	state State
	seen  measure.Observation
	now   time.Time
}

func newScript(t *testing.T, phase response.Phase, share response.Share) *script {
	t.Helper()
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\nverify: {witness: true}\nramp: {steps: [10, 50], hold: 20s}")
	if err != nil {
		t.Fatal(err)
	}
	s := &script{state: Begin(p), now: time.Unix(1_800_000_000, 0)}
	s.state.Traffic = 40
	s.seen = measure.Observation{Plan: p, Phase: phase, Share: share, PublishedAt: s.now, Since: s.now}
	return s
}

// next returns the next action that is not [Stay], and the time until it. It gives up after ten minutes.
func (s *script) next(v finding.List) (a response.Action, took time.Duration) {
	for a.Kind == response.Stay && took < 10*time.Minute {
		took += 5 * time.Second
		s.now = s.now.Add(5 * time.Second)
		s.seen.Verdict, s.seen.Coverage = v, finding.Coverage{IsCompared: true, ReportedUntil: s.now}
		s.state, a = Respond(s.state, s.seen, s.now)
	}
	if a.Kind == response.Store && s.state.Mode().HasOwnShare() {
		s.seen.Share = s.state.AddedShare()
		s.seen.PublishedAt = s.now
	}
	return a, took
}

var suspicion = finding.List{{Kind: finding.Suspect, Name: "order failures"}}

func suspicionWith(kind finding.Kind, symptom finding.Symptom) finding.List {
	return append(slices.Clone(suspicion), finding.Finding{Kind: kind, Symptom: symptom})
}

func TestSuspicionAtFullLoadSoonGetsEqualLoad(t *testing.T) {
	plain := suspicionWith(finding.WorseThanEarlier, finding.Failures)
	for name, verdicts := range map[string][]finding.List{"too weak for a retest": {suspicion}, "unproven in the retest": {plain, suspicion}} {
		s := newScript(t, response.FullLoad, response.Share{Blue: 1})
		var total time.Duration
		for _, v := range verdicts {
			_, took := s.next(v)
			total += took
		}
		if s.seen.Share.Blue != s.seen.Share.Green || total > time.Minute {
			t.Errorf("%s: got the share %v after %v, want equal load within a minute", name, s.seen.Share, total)
		}
		if a, _ := s.next(suspicion); a.Kind != response.Question {
			t.Errorf("%s: got %v, want a question at equal load", name, a)
		}
	}
}

func TestFailuresThatReturnWithAShareGetNoSecondFallback(t *testing.T) {
	failing := suspicionWith(finding.FailsPlainly, finding.Failures)
	s := newScript(t, response.Ramp, sdk.Both(1))
	s.seen.Moment = response.Holding
	for i, step := range []struct {
		verdict finding.List
		want    response.Mode
	}{{failing, response.FallingBack}, {nil, response.Resuming}, {nil, response.Following}, {failing, response.Following}} {
		if s.next(step.verdict); s.state.Mode() != step.want {
			t.Fatalf("verdict %d: got the mode %q, want %q", i, s.state.Mode(), step.want)
		}
	}
}

func TestMoveThatFailedIsNoResult(t *testing.T) {
	fail := func(_ *State, o *measure.Observation) {
		o.HasPublishFailed = true
		o.Share = shareOfBlue(100)
	}
	for name, tt := range map[string]struct {
		scene scene
		want  response.ActionKind
	}{
		"harm lasts":        {scene{phase: response.FullLoad, blue: 85, fails: failing(1, 0), mode: comparison, edit: fail}, response.Question},
		"harm has ended":    {scene{phase: response.FullLoad, blue: 85, mode: comparison, edit: fail}, response.Store},
		"a suspicion lasts": {scene{phase: response.Ramp, blue: 10, verdict: suspicion, mode: fallback, edit: fail}, response.Question},
	} {
		s, a := Respond(tt.scene.build(t))
		if a.Kind != tt.want || !strings.Contains(a.Event.Sentence(), "no result") || s.Attempts.Comparisons > 0 {
			t.Errorf("%s: got %v and %+v, want action %d without a result", name, a, s.Attempts, tt.want)
		}
	}
}
