package plan_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const canonicalPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {command: ./deploy.sh}
ramp: {steps: [5, 50], hold: 2m}
`

// TestTyposInPlansAreToleratedOrExplained checks plans with typical variations and mistakes. Each parses like the clean
// plan, or returns an error with the reason.
func TestTyposInPlansAreToleratedOrExplained(t *testing.T) {
	want, err := plan.Parse(canonicalPlan)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ from, to, want string }{
		{"hold: 2m", "hold: 2min", ""},
		{"hold: 2m", "hold: 120 sec", ""},
		{"first: blue", `first: " Blue "`, ""},
		{"[5, 50]", `["5 %", 50%]`, ""},
		{"{steps: [5, 50], hold: 2m}", "\n  steps: 5, 50\n  hold: 2m", ""},
		{"channel: checkout", `channel: "checkout "`, ""},
		{"hold: 2m", "hold: 120", `line 6: ramp.hold: invalid document: "120" has no unit: want 120s or 120m`},
		{"hold: 2m", "hold: 2x", `"2x" has an unknown unit "x": want a duration such as 30s, 5m or 1h30m`},
		{"hold: 2m", "hodl: 2m", "line 6: ramp.hodl: invalid document: unknown field: want steps, startRate, hold, maxHold or manual; did you mean hold?"},
		{"first: blue", "first: bleu", `line 4: first: invalid document: unknown colour "bleu" (want blue or green); did you mean blue?`},
		{"[5, 50]", "5, 50", "line 6: ramp.50: invalid document: unknown field: write a list in brackets: steps: [5, 50]"},
		{"[5, 50]", "dubbling", `"dubbling" is not a list of steps: want a list such as [5, 50], doubling or fifths; did you mean doubling?`},
		{"[5, 50]", "[5.125]", `line 6: ramp.steps[0]: invalid document: "5.125" is not a percentage: want 0 to 100, with two decimals at most`},
	} {
		got, err := plan.Parse(strings.Replace(canonicalPlan, tt.from, tt.to, 1))
		switch {
		case tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)):
			t.Errorf("%s: got %v, want %s", tt.to, err, tt.want)
		case tt.want == "" && (err != nil || !reflect.DeepEqual(got, want)):
			t.Errorf("%s: got %+v, %v, want the clean plan", tt.to, got, err)
		}
	}
}

// TestPlanSurvivesRenderAndParse checks that a rendered plan parses to the same plan.
func TestPlanSurvivesRenderAndParse(t *testing.T) {
	want, err := plan.Parse(canonicalPlan + "caps: {share: 50.5}\nbalance: {steps: [0.25, 25]}\n")
	if err != nil {
		t.Fatal(err)
	}
	written, err := sdk.Render(want)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := plan.Parse(written); err != nil || !reflect.DeepEqual([]any{got.Ramp, got.Balance, got.Deploy, got.Caps}, []any{want.Ramp, want.Balance, want.Deploy, want.Caps}) {
		t.Errorf("%s\n got %+v, %v\nwant %+v", written, got, err, want)
	}
}
