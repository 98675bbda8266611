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
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
)

const shortestPlan = "apiVersion: bluegreen/v1\nchannel: shop\nrelease: r1   # the user's comment\n\nidle: true\ndeploy: {command: x, versions: {order: 1.10}}\n"

// withoutGivenPlan returns a document as the versions before 0.10.0 have stored it.
func withoutGivenPlan(t *testing.T, text string) string {
	t.Helper()
	var fields map[string]any
	if err := yaml.Unmarshal([]byte(text), &fields); err != nil || fields["givenPlan"] == nil || fields["planSupplement"] == nil {
		t.Fatalf("cannot remove the fields: %v\n%s", err, text)
	}
	delete(fields, "givenPlan")
	delete(fields, "planSupplement")
	rewritten, err := yaml.Marshal(fields)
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
	old, err := Parse("shop", withoutGivenPlan(t, text))
	if err != nil {
		t.Fatal(err)
	}
	if p := old.plan; len(p.Steps()) != len(begun.plan.Steps()) || p.Verify.AllowsWitness() || !p.Messages.Ramp || !p.Jobs.Ramp {
		t.Errorf("got the plan %+v without the supplement, want the same defaults", p)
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

func TestServicesNeedingTrial(t *testing.T) {
	for name, tt := range map[string]struct {
		fields string
		edit   func(*Record)
		want   []string
	}{
		"new versions":        {"", func(*Record) {}, []string{"order"}},
		"an idle environment": {"idle: true\n", func(*Record) {}, nil},
		"a manual acceptance": {"verify: {manual: true}\n", func(*Record) {}, nil},
		"a revert":            {"", func(r *Record) { r.Facts.IsRevert = true }, nil},
		"a replacement":       {"", func(r *Record) { r.Replaces = &Replaced{} }, []string{"order"}},
		"a healthy version of a replaced release": {"", func(r *Record) {
			r.Facts.Inherited.Evidence = map[string]ramp.Evidence{"order": {Requests: 900, IsHealthy: true}}
		}, nil},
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
	text := planHead + deploymentOf(2000)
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

// Version 0.10.0 has stored a large plan without the user's text, and without the default of verify.witness.
func TestLargePlanOfVersion0100IsRecognized(t *testing.T) {
	_, text := renderBegun(t, shortestPlan+"verify: {hold: 1m}\n", "")
	text = strings.Replace(withoutGivenPlan(t, text), ", witness: false", "", 1) + "planSupplement: {forbidsWitness: true}\n"
	rec, err := Parse("shop", text)
	if err != nil || strings.Contains(rec.Plan, "witness") {
		t.Fatalf("got %v, want a plan without the field, in\n%s", err, text)
	}
	if !rec.BeganWith(shortestPlan+"verify: {hold: 1m}\n") || rec.BeganWith(shortestPlan) || rec.plan.Verify.AllowsWitness() {
		t.Errorf("want only the user's text to match, and no witness, in\n%s", text)
	}
}

func TestReleaseBeginsOnlyIfItsRecordHasRoomForAnAbort(t *testing.T) {
	for services, fits := range map[int]bool{2700: true, 2800: false} {
		text := planHead + "traceURL: http://t/{traceId}\n" + deploymentOf(services)
		p, err := plan.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if err := Begun(p, text, "").CheckSize(); (err == nil) != fits {
			t.Errorf("%d services: got %v, want it to fit: %t", services, err, fits)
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
