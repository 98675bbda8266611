package plan_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

const shortestPlan = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\ndeploy: {command: ./deploy.sh, versions: {order: 1.10}}\n"

func describeDefaults(p *plan.Plan) string {
	r := p.Ramp
	return fmt.Sprintf("%s; %v from %v/s for %v to %v; messages %v, migrate %v, by default %v; jobs %v; witness %v;",
		p.First, r.Steps, r.StartRate, r.Hold, r.MaxHold, p.Messages.Ramp, p.Messages.Migrate, p.MigratesByDefault(), p.Jobs.Ramp, p.Verify.AllowsWitness())
}

func TestFieldsThatAreLeftOutHaveSafeDefaults(t *testing.T) {
	const doubling = "[1 2 4 8 16 32 64]"
	for _, tt := range [][2]string{
		{"", "blue; " + doubling + " from 1/s for 30s to 5m0s; messages true, migrate true, by default true; jobs true; witness false;"},
		{"first: green", "green;"},
		{"ramp:", doubling + " from 1/s for 30s to 5m0s"},
		{"ramp: {steps: []}", "[] from 0/s for 0s to 0s"},
		{"ramp: {hold: 0s}", doubling + " from 0/s for 0s to 0s"},
		{"ramp: {startRate: 0}", doubling + " from 0/s for 30s"},
		{"ramp: {maxHold: 10s}", "for 10s to 10s"},
		{"ramp: {steps: doubling}", doubling + " from 0/s for 30s to 5m0s"},
		{"ramp: {steps: [50], manual: true}", "[50] from 0/s for 0s to 0s"},
		{"caps: {share: 30}", "[1 2 4 8 16 30] from 1/s"},
		{"caps: {share: 8}", "[1 2 4 8] from 1/s"},
		{"caps: {share: 0.5}", "[0.5] from 1/s"},
		{"caps: {share: 100}", doubling},
		{"gates: [{name: h, health: {off: true}}]", doubling + " from 0/s for 0s to 0s"},
		{"gates: [{name: h, health: {}, in: verifying}]", doubling + " from 0/s for 0s to 0s"},
		{"idle: true", doubling + " from 1/s for 30s to 0s"},
		{"messages: {ramp: false, migrate: false}\njobs: {ramp: no}", "messages false, migrate false, by default false; jobs false"},
		{"messages: {migrate: true, except: [order]}", "messages true, migrate true, by default false"},
		{"verify: {witness: true}", "witness true"},
		{"stages: [{name: s, caps: {share: 4}}, {name: t, channel: t}]", "[1 2 4] from 1/s for 30s to 5m0s"},
		{"ramp: {steps: [5], hold: 1m}\nstages: [{name: s, ramp: {maxHold: 2m}}]", doubling + " from 1/s for 30s to 2m0s"},
		{"stages: [{name: s, idle: true}, {name: t, channel: t}]", "for 30s to 0s"},
	} {
		stage := ""
		if strings.Contains(tt[0], "stages") {
			stage = "s"
		}
		p, err := plan.ParseStage(shortestPlan+tt[0], stage)
		if err != nil {
			t.Errorf("%s: %v", tt[0], err)
		} else if got := describeDefaults(p); !strings.Contains(got, tt[1]) {
			t.Errorf("%s\n got %s\nwant %s", tt[0], got, tt[1])
		}
	}
}

func TestStoredPlanOfAnEarlierVersionKeepsItsDefaults(t *testing.T) {
	p, err := plan.ParseStored(shortestPlan+"first: blue\n", "", plan.Supplement{})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := describeDefaults(p), "blue; [] from 0/s for 0s to 0s; messages false, migrate false, by default false; jobs false; witness true;"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// drawPlan returns a valid plan in which each field may be left out, also with aliases and merge keys.
func drawPlan(random *rand.Rand) (text, stage string) {
	pick := func(forms ...string) string { return forms[random.IntN(len(forms))] }
	ramp := func() string {
		return pick("", "ramp: ~", "ramp: {steps: []}", "ramp: {hold: 0s}", "ramp: {steps: 2, hold: 1min}", "ramp: {manual: true}", "ramp: *slow", "ramp: {<<: *slow, steps: [1, 2]}")
	}
	gates := func() string { return pick("", "gates: []", "gates: [{name: h, health: {off: true}}]") }
	caps := func() string { return pick("", "caps: {share: 2}", "caps: {share: 70}") }
	verify := func() string { return pick("", "verify: {manual: true}", "verify: {witness: true}", "verify: *slow") }
	idle := func() string { return pick("", "idle: true", "idle: false") }
	text = shortestPlan + strings.Join([]string{
		"balance: &slow {hold: 20s} # a comment", pick("", "first: green", "first:"), ramp(), gates(), caps(), verify(), idle(),
		pick("", "messages:", "messages: {ramp: false}", "messages: {migrate: true, only: order}"), pick("", "jobs: {ramp: false}", "jobs: {except: [order]}"),
	}, "\n")
	if stage = pick("", "test", "live"); stage != "" {
		own := func() string { return strings.Join([]string{ramp(), gates(), caps(), verify(), idle()}, "\n  ") }
		text += "\nstages:\n- &test\n  name: test\n  " + own() + "\n- " + pick("", "<<: *test", "<<: [*test]") + "\n  name: live\n  channel: live\n  " + own()
	}
	return text + "\n", stage
}

func TestPlanWithDefaultsWrittenOutIsTheSamePlan(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		text, stage := drawPlan(random)
		want, err := plan.ParseStage(text, stage)
		if err != nil {
			t.Fatalf("a default has made this plan invalid: %v\n%s", err, text)
		}
		stored, err := plan.WriteDefaults(text, stage)
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		got, err := plan.ParseStored(stored, stage, want.Supplement())
		if err != nil || strings.Contains(stored, "idle") {
			t.Fatalf("got %v, want a valid plan without the fields of the supplement:\n%s", err, stored)
		}
		want.Verify.Witness = new(want.Verify.AllowsWitness())
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("stage %q of\n%s\nis stored as\n%s\n got %+v\nwant %+v", stage, text, stored, got, want)
		}
	}
}
