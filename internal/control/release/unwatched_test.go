package release

import (
	"cmp"
	"context"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// failingChecker fails the gate "errors", and passes all others.
type failingChecker struct{}

func (failingChecker) Check(_ context.Context, g *plan.Gate, _ verdict.Subject) verdict.Answer {
	if g.Name == "errors" {
		return verdict.Answer{Verdict: verdict.Fails, Text: message.Text("too many")}
	}
	return verdict.Answer{}
}

// interruptAt runs a release as the command does, and cancels it when the rules first have a state. It calls before, which may
// be nil, ahead of that. It returns the stored release.
func (w *testCluster) interruptAt(text, rules string, before func(), opts ...Option) *record.Record {
	w.t.Helper()
	r := w.newRunner(append(opts, WithSuspensionAtEnd())...)
	if _, err := r.Replace(w.t.Context(), text, ""); err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Hour)
	defer cancel()
	signalled := make(chan time.Time, 1)
	go func() {
		for ctx.Err() == nil && !strings.HasSuffix(w.formatPublishedStates(), rules) {
			time.Sleep(100 * time.Millisecond)
		}
		if before != nil {
			before()
		}
		signalled <- time.Now()
		cancel()
	}()
	_, _ = r.Run(ctx, "checkout") // it returns the cancellation
	if took := time.Since(<-signalled); took > 7*time.Second {
		w.t.Errorf("the runner has ended %v after the signal, want at most 7 s", took)
	}
	rec, err := r.Get(w.t.Context(), "checkout")
	if err != nil {
		w.t.Fatal(err)
	}
	return rec
}

const (
	atHalf    = "active 1:1 consuming:full"
	suspended = "active 0:1 registered:full"
)

func TestLastRunnerTakesTheShareAndTheNextRampsAgain(t *testing.T) {
	for _, rules := range []string{atHalf, "active 1:0 full:full", "active 1:0 full:registered", "active 1:0 full:out"} {
		t.Run(rules, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startShopTraffic(failNewCodeAtRate(0))
				rec := w.interruptAt(bothServices, rules, nil)
				w.wantRules(suspended)
				doc, err := w.newStore().Document(t.Context(), "checkout")
				if err != nil || doc.IsWithdrawn(sdk.Blue) || rec.Conviction() != "" || !w.newRunner().IsFaulty(t.Context(), rec) {
					t.Errorf("got %+v, %v; want no deadline, no conviction, and a release that a program may roll back", doc.Drains, err)
				}
				if rec := w.continueAlone(); rec.State.Status != record.Completed {
					t.Errorf("got %+v, want a completed release", rec.State)
				}
				wantText(t, w.formatPublishedStates(), suspended+`\n(.*\n)*`+atHalf+`\nactive 1:0 `)
				w.wantDeployed("blue v2, green v2")
			})
		})
	}
}

func TestSlowReportsDoNotDelayTheLastMove(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0))
		w.interruptAt(bothServices, atHalf, func() { w.backend.doReportsHang.Store(true) })
		w.wantRules(suspended)
	})
}

func TestProgramEndsAReleaseThatWasInterruptedBeforeItsRamp(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0))
		if rec := w.interruptAt(bothServices, "out:full", nil); !w.newRunner().IsFaulty(t.Context(), rec) {
			t.Errorf("got %+v, want a release that a program may roll back", rec.State)
		}
	})
}

func TestInterruptionMovesNothing(t *testing.T) {
	isOld := func(version string, r *rand.Rand) bool { return version == "v1" && r.IntN(3) == 0 }
	for name, tt := range map[string]struct {
		plan, rules string
		fails       func(string, *rand.Rand) bool
		before      func(*testCluster)
	}{
		"another runner lives": {before: (*testCluster).writeHeartbeat},
		"pause": {before: func(w *testCluster) {
			_, _ = w.newRunner().Submit(w.t.Context(), "checkout", record.Pause, "") // the rules show its effect
		}},
		"manual step": {plan: strings.Replace(bothServices, "hold: 30s", "hold: 30s, manual: true", 1)},
		"share of an operator": {rules: "active 1:3 consuming:full", before: func(w *testCluster) {
			time.Sleep(5 * time.Second)
			_, _ = w.newStore().Share(w.t.Context(), "checkout", sdk.PerColor[int]{Blue: 1, Green: 3})
		}},
		"the old code is gone": {before: func(w *testCluster) {
			w.mu.Lock()
			defer w.mu.Unlock()
			_ = w.clients["order/green"].Shutdown(w.t.Context())
		}},
		"the old code is worse": {fails: isOld, before: func(*testCluster) { time.Sleep(25 * time.Second) }},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				if tt.fails == nil {
					tt.fails = failNewCodeAtRate(0)
				}
				w.startShopTraffic(tt.fails)
				rec := w.interruptAt(cmp.Or(tt.plan, bothServices), atHalf, func() {
					if tt.before != nil {
						tt.before(w)
					}
				})
				if w.wantRules(cmp.Or(tt.rules, atHalf)); w.newRunner().IsFaulty(t.Context(), rec) {
					t.Errorf("got a release that a program may roll back: %+v", rec.State)
				}
			})
		})
	}
}

func TestInterruptionKeepsAcceptedCodeAndARevert(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) {
		w.runAlone(pipelinePlan("r1", "search: v2")+"idle: true\n", WithDeployer(w))
		if rec := w.interruptAt(pipelinePlan("r2", "search: v1"), atHalf, nil, WithDeployer(w)); !rec.Facts.IsRevert {
			t.Fatal("got no revert")
		}
		w.wantRules(atHalf)
	})
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0))
		w.interruptAt(bothServices, "full:consuming", nil)
		wantText(t, w.formatPublishedStates(), `full:consuming$`)
	})
}

func TestUnansweredQuestionTakesTheShareAlsoIfTheRunnerStays(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) { // without requests, each new version is untried
		rec, _ := runUntilStatus(t, w.testCluster, pipelinePlan("r1", "search: v2")+answerLimit, record.Failed, WithDeployer(w))
		if w.wantRules(suspended); !rec.HasUnansweredQuestion() || w.newRunner().IsFaulty(t.Context(), rec) {
			t.Errorf("got %+v, want a failure that waits for retry", rec.State)
		}
		if rec = w.runAlone(pipelinePlan("r2", "search: v3")+answerLimit, WithDeployer(w)); !rec.HasUnansweredQuestion() {
			t.Errorf("got %+v, want the replacement to ask too", rec.State)
		}
		w.wantRules(suspended)
		wantText(t, strings.Join(w.calls, ", "), `^blue search=v2, blue search=v3$`)
	})
}

func TestOverrideOutlastsTheSecondRamp(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0))
		tooSmall := withChecker(headroomChecker{})
		rec := w.runAlone(bothServices, tooSmall)
		if w.wantRules(suspended); rec.State.Status != record.Failed {
			t.Fatalf("got %+v, want a failed step", rec.State)
		}
		if _, err := w.newRunner().Override(t.Context(), "checkout", "headroom", "capacity was added"); err != nil {
			t.Fatal(err)
		}
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Retry, ""); err != nil {
			t.Fatal(err)
		}
		if rec := w.continueAlone(tooSmall); rec.State.Status != record.Completed {
			t.Errorf("got %+v, want a completed release", rec.State)
		}
	})
}

// headroomChecker finds blue too small for all requests.
type headroomChecker struct{}

func (headroomChecker) Check(_ context.Context, g *plan.Gate, s verdict.Subject) verdict.Answer {
	if g.Name == "headroom" && s.Step == "share blue=1 green=0" {
		return verdict.Answer{Verdict: verdict.Fails, Text: message.Text("blue is too small")}
	}
	return verdict.Answer{}
}
