package monitor

import (
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func drawPlan(t *rapid.T) *plan.Plan {
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\nverify: {witness: true}\nramp: " + rapid.SampledFrom([]string{
		"{startRate: 1, steps: doubling, hold: auto}", "{steps: [5, 50], hold: 20s}", "{steps: [50], hold: 5s}", "{steps: []}",
	}).Draw(t, "ramp"))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func drawVerdict(t *rapid.T, now time.Time) (finding.List, finding.Coverage) {
	v := rapid.SampledFrom([]finding.List{
		nil, nil, suspicion, suspicionWith(finding.FailsPlainly, finding.Failures), suspicionWith(finding.Different, 0),
		suspicionWith(finding.WorseThanEarlier, finding.Failures), {{Kind: finding.WorseThanEarlier, Symptom: finding.Slowness}},
	}).Draw(t, "verdict")
	return v, finding.Coverage{IsCompared: true, IsStepCleared: v == nil && rapid.Bool().Draw(t, "cleared"), ReportedUntil: now}
}

func storeAndLoad(t *rapid.T, s State) State {
	var loaded Stored
	text, err := yaml.Marshal(s.Stored())
	if err == nil {
		err = yaml.Unmarshal(text, &loaded)
	}
	if err != nil {
		t.Fatal(err)
	}
	return loaded.State(sdk.Blue)
}

// One runner keeps its state in memory. The other one is new at each verdict, and knows only what was stored.
func TestNewRunnerContinuesExactly(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		p, now := drawPlan(t), time.Unix(1_800_000_000, 0).UTC()
		traffic := rapid.SampledFrom([]float64{0, 3, 40, 5000}).Draw(t, "traffic")
		kept := State{Traffic: traffic, RampTraffic: traffic}
		stored, o := kept, measure.Observation{Plan: p, Share: sdk.Both(1), PublishedAt: now}
		for _, o.Step = range p.Steps() {
			o.Phase, o.Since = response.PhaseOf(o.Step), now
			for a := (response.Action{}); response.WaitsBefore(o.Step) && a.Kind != response.Proceed; {
				now, o.Verdict, o.Coverage = now.Add(11*time.Second), nil, finding.Coverage{}
				if response.Table[o.Phase][response.Worse] != response.NoReaction {
					o.Verdict, o.Coverage = drawVerdict(t, now)
				}
				_, other := Respond(stored, o, now)
				if kept, a = Respond(kept, o, now); a != other {
					t.Fatalf("%s: got %v from the stored state, and %v from memory", o.Step, other, a)
				}
				checkAction(t, kept, o, a)
				if a.Kind >= response.Store {
					stored = storeAndLoad(t, kept)
				}
				if a.Kind == response.Store && kept.Mode().HasOwnShare() {
					o.Share, o.PublishedAt = kept.AddedShare(), now
				}
			}
			if o.Step.Kind == plan.Share || o.Step.Kind == plan.Close {
				o.Share, o.PublishedAt = o.Step.Share, now
			}
			if o.Step.Kind == plan.Close {
				o.Share = sdk.Both(1).With(o.Step.Color, 0)
			}
			kept.EndStep()
			stored = storeAndLoad(t, kept)
		}
	})
}

func checkAction(t *rapid.T, s State, o measure.Observation, a response.Action) {
	advances := a.Kind == response.Proceed || a.Kind == response.Store && s.Mode() == response.Approaching
	switch isShared := o.Share.Blue > 0 && o.Share.Green > 0; {
	case a.Kind == response.FailGate:
		t.Fatalf("%s: the gate fails without proof: %s", o.Step, a.Event.Sentence())
	case a.Kind == response.Proceed && s.Mode().HasOwnShare():
		t.Fatalf("%s begins during %+v", o.Step, s.Current)
	case advances && isShared && o.Verdict.Has(finding.Suspect):
		t.Fatalf("%s: the share rises during a suspicion", o.Step)
	case s.Attempts.Fallbacks > 2, s.Attempts.Comparisons > 2:
		t.Fatalf("got %+v", s.Attempts)
	}
}
