package record

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOnlyThePlanKeepsItsSecrets(t *testing.T) {
	const hook, raw, want = "https://ci:pw@ci/deploy", "postgres://shop:pw@db", "postgres://db"
	text := planHead + "deploy: {url: '" + hook + "'}\n"
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	rec, err := Begun(p, text, "").After(Change{Input: Fail, Why: raw}, &sdk.Channel{}, time.Now())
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
	if rec.State.Why != want || rec.Log[0].Why != want || rec.ParsedPlan().Deploy.URL != hook {
		t.Errorf("got %+v, want the reason %s and the URL %s", rec, want, hook)
	}
}
