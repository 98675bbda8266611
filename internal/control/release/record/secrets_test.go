package record

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestStoredEventLosesItsSecrets(t *testing.T) {
	rec := &Record{Log: make([]Change, 1)}
	rec.Log[0].Event.Reason = textFailedWitness.New("green", "postgres://shop:hunter2@db")
	rec.hideStoredSecrets()
	if got, _ := rec.Log[0].Event.Reason.MarshalJSON(); !strings.Contains(string(got), "postgres://db") || strings.Contains(string(got), "hunter2") {
		t.Errorf("got %s, want the address without the password", got)
	}
}

func TestOnlyThePlanKeepsItsSecrets(t *testing.T) {
	const hook, raw, want = "https://ci:pw@ci/deploy", "postgres://shop:pw@db", "postgres://db"
	text := planHead + "deploy: {url: '" + hook + "'}\n"
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	rec, err := Begun(p, text, "").After(Change{Input: Fail, Why: message.Text(raw)}, &sdk.Channel{}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	stored, err := rec.Render()
	if err != nil || strings.Contains(stored, raw) {
		t.Fatalf("got %v, want a document without the password:\n%s", err, stored)
	}
	if rec, err = Parse("checkout", strings.ReplaceAll(stored, want, raw)); err != nil { // as an earlier version stores it
		t.Fatal(err)
	}
	if rec.State.Why != want || rec.Log[0].Why.String() != want || rec.ParsedPlan().Deploy.URL != hook {
		t.Errorf("got %+v, want the reason %s and the URL %s", rec, want, hook)
	}
}
