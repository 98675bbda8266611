package record

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

const shortestPlan = "apiVersion: bluegreen/v1\nchannel: shop\nrelease: r1   # the user's comment\n\nidle: true\ndeploy: {command: x, versions: {order: 1.10}}\n"

// rewrittenBy090 returns a document without the fields that version 0.9.0 drops.
func rewrittenBy090(t *testing.T, text string) string {
	t.Helper()
	var root yaml.Node
	if err := yaml.Unmarshal([]byte(text), &root); err != nil || !removeField(&root, []string{"givenPlan"}) || !removeField(&root, []string{"planSupplement"}) {
		t.Fatalf("cannot remove the new fields: %v\n%s", err, text)
	}
	rewritten, err := yaml.Marshal(&root)
	if err != nil {
		t.Fatal(err)
	}
	return string(rewritten)
}

func TestRecordKeepsItsDefaultsAndTheUsersText(t *testing.T) {
	begun, text := renderBegun(t, shortestPlan, "")
	rec, err := Parse("shop", text)
	if err != nil {
		t.Fatal(err)
	}
	if p := rec.plan; rec.Plan != shortestPlan || !reflect.DeepEqual(p.Steps(), begun.plan.Steps()) || !p.Idle || !p.MigratesByDefault() || p.Verify.AllowsWitness() {
		t.Errorf("got the plan %+v with the text %q, want those that the release began with", p, rec.Plan)
	}
	if again, err := rec.Render(); again != text {
		t.Errorf("got another document at the second write, %v:\n%s", err, again)
	}
	old, err := Parse("shop", rewrittenBy090(t, text))
	if err != nil {
		t.Fatal(err)
	}
	if p := old.plan; len(p.Steps()) != len(begun.plan.Steps()) || p.Verify.AllowsWitness() || !p.Messages.Ramp || !p.Jobs.Ramp {
		t.Errorf("got the plan %+v after a write of version 0.9.0, want the same defaults", p)
	}
	for _, r := range []*Record{rec, old} {
		if !r.BeganWith(shortestPlan) || r.BeganWith(shortestPlan+"first: green\n") {
			t.Errorf("want only the user's text to match %q", r.Plan)
		}
	}
}

func TestRecordOfAnEarlierVersionKeepsItsSteps(t *testing.T) {
	const text = `apiVersion: bluegreen/v1
channel: shop
state: {status: running, at: 4, deployed: true}
plan: "{apiVersion: bluegreen/v1, channel: shop, release: r1, first: blue, deploy: {command: x}}"
`
	stored := text
	for range 2 {
		rec, err := Parse("shop", stored)
		if err != nil {
			t.Fatal(err)
		}
		if p := rec.plan; rec.Step().String() != "share blue=1 green=0" || !p.Verify.AllowsWitness() || p.Messages.Ramp || p.Messages.Migrate || p.Jobs.Ramp {
			t.Errorf("got the step %v of %+v, want the plan without a ramp", rec.Step(), p)
		}
		if stored, err = rec.Render(); err != nil || regexp.MustCompile(`ramp|givenPlan`).MatchString(stored) {
			t.Fatalf("got new defaults in the document, %v:\n%s", err, stored)
		}
	}
}

func TestOnlyAnOrdinaryReleaseNeedsTrials(t *testing.T) {
	for name, tt := range map[string]struct {
		fields string
		edit   func(*Record)
		want   []string
	}{
		"new versions":         {"", func(*Record) {}, []string{"order"}},
		"an idle environment":  {"idle: true\n", func(*Record) {}, nil},
		"a manual acceptance":  {"verify: {manual: true}\n", func(*Record) {}, nil},
		"a revert":             {"", func(r *Record) { r.Facts.IsRevert = true }, nil},
		"a replacement":        {"", func(r *Record) { r.Replaces = &Replaced{} }, nil},
		"the fix of an outage": {"", func(r *Record) { r.Facts.Down = map[string]string{"order": "1"} }, nil},
	} {
		rec, _ := renderBegun(t, planHead+"deploy: {command: x, versions: {order: 2, stock: 1}}\n"+tt.fields, "")
		rec.Facts.Before = map[string]string{"order": "1", "stock": "1"}
		if tt.edit(rec); !slices.Equal(rec.ServicesNeedingTrial(), tt.want) {
			t.Errorf("%s: got %v, want %v", name, rec.ServicesNeedingTrial(), tt.want)
		}
	}
}

func TestDefaultsLeaveRoomForALargePlan(t *testing.T) {
	text := planHead + deploymentOf(1000)
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	begun := Begun(p, text, "")
	if err := begun.CheckSize(); err != nil {
		t.Fatal(err)
	}
	stored, err := begun.Render()
	if err != nil {
		t.Fatal(err)
	}
	rec, err := Parse("shop", stored)
	if err != nil {
		t.Fatal(err)
	}
	if !rec.BeganWith(text) || rec.plan.Verify.AllowsWitness() || len(rec.plan.Steps()) != len(p.Steps()) {
		t.Errorf("got the steps %v and %+v, want the plan that the release began with", rec.plan.Steps(), rec.plan.Verify)
	}
}

// Version 0.9.0 cannot store the records that must not fit.
func TestReleaseBeginsOnlyIfVersion090CanStoreItsAbort(t *testing.T) {
	const trace = "traceURL: http://t/{traceId}\n"
	for _, tt := range []struct {
		fields   string
		services int
		fits     bool
	}{{"", 1800, true}, {"", 2478, false}, {trace, 600, true}, {trace, 792, false}} {
		text := planHead + tt.fields + deploymentOf(tt.services)
		p, err := plan.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if err := Begun(p, text, "").CheckSize(); (err == nil) != tt.fits {
			t.Errorf("%d services and %q: got %v, want it to fit: %t", tt.services, tt.fields, err, tt.fits)
		}
	}
}

func deploymentOf(services int) string {
	var versions strings.Builder
	for i := range services {
		fmt.Fprintf(&versions, "    service-%04d: sha256-%064d\n", i, i)
	}
	return "deploy:\n  command: x\n  versions:\n" + versions.String()
}
