package record

import (
	"cmp"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func renderBegun(t *testing.T, text, stage string) (*Record, string) {
	t.Helper()
	p, err := plan.ParseStage(text, stage)
	if err != nil {
		t.Fatal(err)
	}
	rec := Begun(p, text, stage)
	rec.Facts.Before = map[string]string{"order": "1.9"}
	rec.train.Replaced = map[string]versionPair{"order": {"1.9", "1e5"}}
	stored, err := rec.Render()
	if err != nil {
		t.Fatal(err)
	}
	return rec, stored
}

func TestEarlierRunnersReadAStandInAndKeepTheEnvelope(t *testing.T) {
	for name, tt := range map[string]struct{ fields, stage string }{
		"command":     {"deploy: {command: x, versions: {order: 1.10}}\nramp: {startRate: 1, steps: doubling, hold: auto}\nverify: {witness: false}\n", ""},
		"manual":      {"deploy: {manual: true, versions: {order: 1.10}}\nnote: 发布\u2028\n", ""},
		"config":      {"deploy: {command: x, versions: {order: 1.10}}\nconfig: [{dataId: a.yaml, file: a}]\nreplicas: {deploy: 1, config: 2}\n", ""},
		"anchors":     {"deploy: &d {command: x, warm: &w 3s, versions: {order: 1.10}}\njitter: *w\nstages: [{name: a, deploy: {<<: *d, command: y}}]\n", "a"},
		"headers":     {"deploy: {command: x}\ngates: [{name: a, url: 'http://a', headersFromEnv: {Authorization: AUTH}}]\n", ""},
		"other stage": {"stages: [{name: a, config: [{dataId: a.yaml, file: a}]}, {name: b, channel: b, deploy: {command: x, versions: {order: 1.10}}}]\n", "a"},
	} {
		t.Run(name, func(t *testing.T) {
			rec, text := renderBegun(t, planHead+tt.fields, tt.stage)
			var stored storedRecord
			if err := yaml.Unmarshal([]byte(text), &stored); err != nil {
				t.Fatal(err)
			}
			_, standIn, _ := strings.Cut(cmp.Or(stored.LatestPlan, stored.CompletePlan, stored.WrittenPlan, stored.Plan), "\n")
			p, err := plan.ParseStage(standIn, tt.stage)
			if err != nil || regexp.MustCompile("versions|headersFromEnv").MatchString(standIn) || p.Deploy.Command != "" {
				t.Fatalf("got %v for the stand-in\n%s", err, standIn)
			}
			if !reflect.DeepEqual(p.Steps(), rec.plan.Steps()) || Begun(p, standIn, tt.stage).apiVersion() != stored.APIVersion {
				t.Errorf("the stand-in has other steps or another apiVersion:\n%s", standIn)
			}
			stored.Train = train{} // an earlier version rewrites the record
			text, _ = sdk.Render(&stored)
			again, err := Parse("checkout", text)
			if err != nil || again.Plan != rec.Plan || !reflect.DeepEqual(again.train, rec.train) {
				t.Errorf("got %v, %+v, want %+v", err, again, rec)
			}
		})
	}
}

func TestTypedEnvelopeStaysAComment(t *testing.T) {
	for _, inner := range []string{"deploy: {command: x}\n", "deploy: {manual: true}\nadd: [index]\n"} {
		hidden, err := (&Record{Plan: planHead + inner, train: train{origin: origin{Joined: []string{"index"}}}}).envelopeLine()
		if err != nil {
			t.Fatal(err)
		}
		for _, deploy := range []string{"{manual: true}", "{manual: true, version: " + newerRunner + "}", "{controller: {name: x, from: {a: b}, to: {a: c}}}"} {
			typed := hidden + planHead + "deploy: " + deploy + "\n"
			_, text := renderBegun(t, typed, "")
			if rec, err := Parse("checkout", text); err != nil || rec.Plan != typed || !rec.plan.IsHarmless() || len(rec.plan.Add) > 0 {
				t.Errorf("%s: got %v, %+v, want the plan as it was typed", deploy, err, rec)
			}
		}
	}
}

func TestEnvelopeThatAnEarlierVersionStoredCannotHideACommand(t *testing.T) {
	hidden, err := (&Record{Plan: planHead + "deploy: {command: x}\n"}).envelopeLine()
	if err != nil {
		t.Fatal(err)
	}
	rec, _ := renderBegun(t, hidden+planHead+"deploy: {manual: true, version: "+newerRunner+"}\n", "")
	text, _ := sdk.Render(rec)
	if rec, err := Parse("checkout", text); err != nil || !rec.plan.IsHarmless() {
		t.Errorf("got %v, %+v, want the plan without a command", err, rec)
	}
}
