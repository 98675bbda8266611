package gates

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// answers gives its verdicts in turn, and repeats the last one.
type answers []verdict.Verdict

func (a *answers) Check(context.Context, *plan.Gate, verdict.Subject) verdict.Answer {
	next := (*a)[0]
	if len(*a) > 1 {
		*a = (*a)[1:]
	}
	return verdict.Answer{Verdict: next}
}

func TestPoliciesEndAHold(t *testing.T) {
	const hold = 25 * time.Second
	for name, tt := range map[string]struct {
		settings  string
		answers   answers
		hasFailed bool
		took      time.Duration
	}{
		"a pass does not shorten it":     {"", answers{verdict.Passes}, false, hold},
		"a late failure":                 {"", answers{verdict.Passes, verdict.Fails}, true, 10 * time.Second},
		"failures that are not in a row": {"bear: 1", answers{verdict.Fails, verdict.Passes, verdict.Fails, verdict.Passes}, false, 30 * time.Second},
		"failures in a row":              {"bear: 1", answers{verdict.Fails}, true, 10 * time.Second},
		"no data fails by default":       {"", answers{verdict.NoData}, true, time.Minute},
		"no data may pass":               {"noData: pass", answers{verdict.NoData}, false, time.Minute},
		"no answer has its own policy":   {"noData: pass", answers{verdict.NoAnswer}, true, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {command: x}\nramp: {steps: [50], hold: 25s}\n" +
				"gates: [{name: own, url: 'http://127.0.0.1:1', every: 10s, " + tt.settings + "}]")
			if err != nil {
				t.Fatal(err)
			}
			rec := record.Begun(p, "", "")
			rec.State.At = slices.IndexFunc(p.Steps(), func(s plan.Step) bool { return s.Hold > 0 })
			rec.Overrides = []record.Overridden{{Gate: "split"}}
			began := time.Now()
			g := New(recordstore.Client{}, func(GateResult) {})
			g.Evaluate = tt.answers.Check
			failed, err := g.AwaitHold(t.Context(), rec, func() time.Time { return began.Add(hold) })
			if took := time.Since(began); err != nil || (failed != nil) != tt.hasFailed || took != tt.took {
				t.Errorf("%s: got %v, %v after %v; want a failure: %v, after %v", name, failed, err, took, tt.hasFailed, tt.took)
			}
		})
	}
}

func TestHeadroomConcernsTheColorThatGetsMore(t *testing.T) {
	ch := &sdk.Channel{Share: sdk.Both(1)}
	if got := trafficIncrease(&plan.Step{Kind: plan.Close, Color: sdk.Blue}, ch); got == nil || got.Color != sdk.Green || got.Share != 1 {
		t.Errorf("drain of blue: got %+v, want all traffic for green", got)
	}
	if got := trafficIncrease(&plan.Step{Kind: plan.Share, Share: sdk.Both(50)}, ch); got != nil {
		t.Errorf("the same share: got %+v, want none", got)
	}
}
