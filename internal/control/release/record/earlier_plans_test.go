package record

import (
	"reflect"
	"strconv"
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
	rec.Facts.Inherited.Changes = map[string]VersionPair{"order": {"1.9", "1e5"}}
	stored, err := rec.Render()
	if err != nil {
		t.Fatal(err)
	}
	return rec, stored
}

// envelopeLine returns the first line of a stand-in.
func envelopeLine(plan, more string) string {
	return envelopePrefix + strconv.Quote("plan: "+strconv.Quote(plan)+"\n"+more) + "\n"
}

func TestRecordHasItsPlanOnceAndKeepsItsOrigin(t *testing.T) {
	rec, text := renderBegun(t, planHead+"optionalReferences: [a.B]\ntraceURL: http://t/{traceId}\nverify: {finalHold: 1m}\ndeploy: {command: x, versions: {order: 1.10}}\n", "")
	var stored storedRecord
	if err := yaml.Unmarshal([]byte(text), &stored); err != nil || stored.mostComplete() != "" || strings.Contains(text, envelopePrefix) || stored.Watch == nil {
		t.Errorf("got %v, want the key watch and neither copies nor an envelope in\n%s", err, text)
	}
	if again, err := Parse("checkout", text); err != nil || again.Plan != rec.Plan || !reflect.DeepEqual(again.Facts, rec.Facts) {
		t.Errorf("got %v, %+v, want %+v", err, again, rec)
	}
}

func TestTypedEnvelopeStaysAComment(t *testing.T) {
	for _, inner := range []string{"deploy: {command: x}\n", "deploy: {manual: true}\nadd: [index]\n"} {
		hidden := envelopeLine(planHead+inner, "joined: [index]")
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
	hidden := envelopeLine(planHead+"deploy: {command: x}\n", "")
	rec, _ := renderBegun(t, hidden+planHead+"deploy: {manual: true, version: "+newerRunner+"}\n", "")
	text, _ := sdk.Render(rec)
	if rec, err := Parse("checkout", text); err != nil || !rec.plan.IsHarmless() {
		t.Errorf("got %v, %+v, want the plan without a command", err, rec)
	}
}
