package verdict

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// failing returns a change that fails the requests whose seeds end in a range of percents.
func failing(from, to uint32, cause string) func(*orderRequest) {
	return func(r *orderRequest) {
		if n := r.Seed / 4 % 100; n >= from && n < to {
			r.HasFailed, r.Code, r.Cause = true, "", cause
		}
	}
}

// refusing is like failing, for requests that middleware ends.
func refusing(from, to uint32) func(*orderRequest) {
	return func(r *orderRequest) {
		if failing(from, to, "refused")(r); r.Cause == "refused" {
			r.Kind = outcome.Call.Outer()
		}
	}
}

func TestCausesAndOuterResultsAreCompared(t *testing.T) {
	soldOut := failing(0, 40, "SoldOut")
	for name, c := range map[string]resultCase{
		"equal business errors":              {onBoth: soldOut, want: "healthy .*"},
		"business errors hide no panic":      {onBoth: soldOut, onNew: failing(92, 100, outcome.Panic), want: "worse: order /.*: # of # calls got panic on blue, 0 of # on green.*"},
		"business errors hide no exception":  {onBoth: soldOut, onNew: failing(96, 100, "Timeout"), want: "different: order /.*: # of # calls got Timeout .*"},
		"a declared exception":               {onBoth: soldOut, onNew: failing(96, 100, "Timeout"), settings: plan.Health{Expect: []string{"order Timeout"}}, want: "healthy .*"},
		"middleware refuses":                 {onNew: refusing(0, 50), want: "worse: order.*: # of # calls failed on blue, 0 of # on green.*"},
		"middleware refuses on both colours": {onBoth: refusing(0, 50), want: "healthy .*"},
	} {
		t.Run(name, func(t *testing.T) { wantVerdict(t, c.judge(), c.want) })
	}
}
