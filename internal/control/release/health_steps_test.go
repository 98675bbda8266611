package release

import (
	"context"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const watchedPlan = healthPlan + "ramp: {steps: [50], hold: 30s}\n"

func wantText(t *testing.T, got, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(got) {
		t.Errorf("got  %s\nwant %s", got, pattern)
	}
}

// shiftsOf returns the ends of the reasons for added shares.
func shiftsOf(rec *record.Record) string {
	var all []string
	for _, c := range rec.Log {
		if c.Input == record.Shift && !c.Why.IsZero() {
			why := c.Why.String()
			all = append(all, strings.Replace(why[strings.LastIndex(why, ": ")+2:], " gets", "", 1))
		}
	}
	return strings.Join(all, ", ")
}

func TestEachRunnerContinuesTheAddedShares(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0))
		rec, _ := runUntilStatus(t, w, watchedPlan, record.Running)
		for !rec.State.Over() {
			rec, _ = runUntilStatus(t, w, watchedPlan, record.Running)
		}
		wantText(t, shiftsOf(rec), `^green 60%, green 70%, green 80%, green 90%, green 100%, green (19|20|21)%$`)
		wantText(t, rec.LastVerdict().String(), `^healthy after .*; 0 of \d{4} requests failed in the release \(estimated\), and 0 of \d+ in the baseline$`)
	})
}

func TestSomePlansGetNoAddedShares(t *testing.T) {
	for name, text := range map[string]string{
		"no ramp":     healthPlan,
		"short holds": healthPlan + "ramp: {steps: [50], hold: 5s}\n",
		"health off":  watchedPlan + "gates: [{name: health, health: {off: true}}]\n",
		"own steps":   watchedPlan + "drain: {steps: [25]}\nbalance: {steps: [25]}\n",
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startShopTraffic(failNewCodeAtRate(0))
				if rec, _ := runUntilStatus(t, w, text, record.Failed); rec.State.Status != record.Completed || shiftsOf(rec) != "" {
					t.Errorf("got %+v with the added shares %q, want none", rec.State, shiftsOf(rec))
				}
			})
		})
	}
}

func TestReleaseOfVersion030ContinuesUnderThePresentRules(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0))
		rec, _ := w.newRunner().Begin(t.Context(), watchedPlan)
		w.backend.Put(catalog.Release+"checkout", strings.Replace(rec.StoredText(), "\nwatch:", "\nignored:", 1))
		rec = w.runExpectingStatus(record.Completed)
		wantText(t, shiftsOf(rec), `^green 60%`)
		if rec.Watch().MayWitness {
			t.Error("the release has gained a witness")
		}
	})
}

func TestOverloadTakesTheFirstDrainBack(t *testing.T) {
	tier.Slow(t)
	for _, drain := range []string{"", "drain: {steps: [30, 10], hold: 1m}\n"} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			capacity := 0.7
			w.startTrafficByProcess(func(id sdk.Identity, r *rand.Rand) bool {
				return r.Float64()*verdict.Part(w.shareAtGateway(), id.Color) > capacity
			})
			rec, _ := runUntilStatus(t, w, watchedPlan+drain, record.Failed)
			wantText(t, rec.State.Why, `^\w+ on green fails above 1[345] requests a second; it needs (19|20|21). Nothing was deployed`)
			if !strings.HasSuffix(w.formatPublishedStates(), "active 1:1 full:full") || w.formatDeployLog() != "" {
				t.Fatalf("published %s, and deployed %q", w.formatPublishedStates(), w.formatDeployLog())
			}
			wantText(t, w.submitAndRun(record.Retry, record.Failed).State.Why, "on green fails above")
			w.mu.Lock()
			capacity = 1
			w.mu.Unlock()
			w.submitAndRun(record.Retry, record.Completed)
		})
	}
}

func TestReplacementRepeatsAFailedLoadTest(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(string, *rand.Rand) bool { return verdict.Part(w.shareAtGateway(), sdk.Green) > 0.5 })
		runUntilStatus(t, w, watchedPlan, record.Failed)
		if _, err := w.newRunner().Replace(t.Context(), withReleaseName(watchedPlan, "r2"), ""); err != nil {
			t.Fatal(err)
		}
		wantText(t, w.runExpectingStatus(record.Failed).State.Why, "on green fails above")
		if got := w.formatPublishedStates(); strings.Contains(got, " 0:") {
			t.Errorf("green has had all traffic:\n%s", got)
		}
	})
}

func TestSecondColorThatFailsIsDeployedAgain(t *testing.T) {
	tier.Slow(t)
	for in, want := range map[record.Input]string{record.Retry: "blue v2, green v2, green v2", record.Rollback: "blue v2, green v2, green v1, blue v1"} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			failed := 0
			w.startTrafficByProcess(func(id sdk.Identity, _ *rand.Rand) bool {
				if id.Color != sdk.Green || len(w.deployLog) != 2 {
					return false
				}
				failed++
				return true
			})
			rec, _ := runUntilStatus(t, w, watchedPlan, record.Waiting)
			wantText(t, rec.State.Why, `check the processes of green \(\w+ .*A leak in the code would look the same.* failed on green`)
			wantText(t, w.formatPublishedStates(), `:0 full:out$`)
			if _, err := w.newRunner().Submit(t.Context(), "checkout", in, ""); err != nil {
				t.Fatal(err)
			}
			if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Abort, ""); err == nil {
				t.Fatal("an abort may open green, which has no old code")
			}
			if rec, _ = runUntilStatus(t, w, watchedPlan, record.Failed); !rec.State.Over() || w.formatDeployLog() != want || failed > 100 {
				t.Errorf("%s: got %+v, deployed %s, %d requests failed; want %s", in, rec.State, w.formatDeployLog(), failed, want)
			}
		})
	}
}

// slowDeployer returns two minutes after the restart.
type slowDeployer struct{ *testCluster }

func (s slowDeployer) Deploy(ctx context.Context, d record.Deployment) error {
	if err := s.testCluster.Deploy(ctx, d); err != nil {
		return err
	}
	return clock.Sleep(ctx, 2*time.Minute)
}

func TestLateFaultIsAnnouncedAndStopsAReleaseWithoutAWitness(t *testing.T) {
	chat := newFakeChat(t)
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(_ string, r *rand.Rand) bool { return len(w.deployLog) == 2 && r.IntN(2) == 0 })
		go func() {
			for w.formatDeployLog() != "blue v2, green v2" && clock.Sleep(t.Context(), time.Second) == nil {
				continue
			}
			_ = clock.Sleep(t.Context(), 45*time.Second)
			chat.wantCounts(t, map[string]int{`"why":"worse than before the release`: 1, "bluegreen rollback checkout": 1})
		}()
		text := watchedPlan + "verify: {witness: false}\nnotify: [{url: 'http://127.0.0.1:1/chat'}]\n"
		rec, _ := runUntilStatus(t, w, text, record.Failed, WithDeployer(slowDeployer{w}))
		wantText(t, rec.State.Why, `^worse than before the release: .* rollback deploys the old code`)
		if _, err := w.newRunner().Override(t.Context(), "checkout", plan.HealthName, "the bank is down"); err != nil {
			t.Fatal(err)
		}
		wantText(t, w.submitAndRun(record.Retry, record.Completed).LastVerdict().String(), `^worse than before the release: .*; \d{4} of \d+ requests failed in the release \(estimated\)`)
	})
}

func TestFinalHoldWatchesLonger(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		began := time.Now()
		w.startShopTraffic(func(string, *rand.Rand) bool { return time.Since(began) > 5*time.Minute })
		rec, _ := runUntilStatus(t, w, healthPlan+"verify: {finalHold: 10m, witness: false}\n", record.Failed)
		wantText(t, rec.State.Why, `^worse than before the release`)
	})
}

func TestDoublingSkipsSharesBelowTheStartRate(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0))
		rec, _ := runUntilStatus(t, w, healthPlan+"ramp: {startRate: 1, steps: doubling, manual: true}\n", record.Waiting)
		if got := verdict.Part(rec.Step().Share, sdk.Blue); got != 0.08 || slices.ContainsFunc(rec.Log, func(c record.Change) bool { return c.Input == record.Shift }) {
			t.Errorf("the ramp begins with %g after %q, want 0.08 of 20 requests a second", got, shiftsOf(rec))
		}
	})
}
