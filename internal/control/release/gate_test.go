package release

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// checker gives the answers of all gates except health.
type checker interface {
	Check(ctx context.Context, g *plan.Gate, s verdict.Subject) verdict.Answer
}

func withChecker(c checker) Option {
	return optionFunc(func(r *Runner) {
		r.fakeGates = func(g *gates.Gates) { g.Evaluate, g.MissingCommand = c.Check, nil }
	})
}

// scriptedChecker is a checker that returns the given verdicts first and passes afterwards.
type scriptedChecker struct {
	verdictsByGate map[string][]verdict.Verdict
	checkedGates   []string
}

func (a *scriptedChecker) Check(_ context.Context, g *plan.Gate, s verdict.Subject) verdict.Answer {
	a.checkedGates = append(a.checkedGates, g.Name+" "+s.Step)
	next := verdict.Passes
	if left := a.verdictsByGate[g.Name]; len(left) > 0 {
		next, a.verdictsByGate[g.Name] = left[0], left[1:]
	}
	return verdict.Answer{Verdict: next, Text: message.Text(fmt.Sprint("said ", next))}
}

const gatedPlan = shopPlan + `
gates:
  - {name: errors, command: none, bear: 1, every: 20s}
  - {name: ready, command: none, in: [ramping], before: true}
`

// runWithChecker runs a release with the given answers until it ends, fails or is aborted.
func runWithChecker(t *testing.T, w *testCluster, a *scriptedChecker) (rec *record.Record, seen []record.Change) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r := w.newRunner(withChecker(a), WithObserver(func(c record.Change) {
		seen = append(seen, c)
		if c.Status == record.Aborted || c.Status == record.Failed {
			cancel()
		}
	}))
	if _, err := r.Begin(t.Context(), gatedPlan); err != nil {
		t.Fatal(err)
	}
	rec, err := r.Run(ctx, "checkout")
	if err != nil && !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	return rec, seen
}

func TestReleaseCompletesWhenGatesPass(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := &scriptedChecker{verdictsByGate: map[string][]verdict.Verdict{"errors": {verdict.Fails, verdict.NoData, verdict.Passes, verdict.Fails}, "ready": {verdict.NoData, verdict.NoData}}}
		rec, _ := runWithChecker(t, w, a)
		if rec.State.Status != record.Completed {
			t.Errorf("ended as %+v", rec.State)
		}
		all := strings.Join(a.checkedGates, "\n")
		for _, want := range []string{"ready open blue", "errors share blue=1 green=99", "errors share blue=1 green=1", "errors share blue=1 green=0", "errors accept blue"} {
			if !strings.Contains(all, want) {
				t.Errorf("never asked: %s", want)
			}
		}
		if strings.Contains(all, "errors share blue=1 green=3") || strings.Contains(all, "finish") {
			t.Errorf("asked in phases that they are not for:\n%s", all)
		}
		if got := strings.Count(all, "ready open blue"); got != 3 {
			t.Errorf("ready was asked %d times before the first step, want 3", got)
		}
	})
}

// A gate that fails too often moves all traffic back to green, where it stays.
func TestFailingGateAbortsRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := &scriptedChecker{verdictsByGate: map[string][]verdict.Verdict{"errors": {verdict.Passes, verdict.Passes, verdict.Fails, verdict.Passes, verdict.Fails, verdict.Fails}}}
		rec, seen := runWithChecker(t, w, a)
		if rec.State.Status != record.Aborting && rec.State.Status != record.Aborted {
			t.Fatalf("ended as %+v", rec.State)
		}
		bad := seen[len(seen)-2]
		if bad.Input != record.GateBad || !strings.Contains(bad.Why.String(), "gate errors has failed 2 times in a row: said fails") {
			t.Errorf("got %v", bad)
		}
		w.checkAborted(0)
	})
}

// A gate that fails before a step prevents the step.
func TestFailingGatePreventsStep(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		_, seen := runWithChecker(t, w, &scriptedChecker{verdictsByGate: map[string][]verdict.Verdict{"ready": {verdict.Fails}}})
		if got := w.formatPublishedStates(); strings.Contains(got, "1:99") {
			t.Errorf("published\n%s", got)
		}
		if last := seen[len(seen)-1]; last.Status != record.Failed {
			t.Errorf("got %v", last)
		}
	})
}
