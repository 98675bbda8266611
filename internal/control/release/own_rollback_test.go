package release

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// pipelinePlan returns a plan with versions and a watched ramp.
func pipelinePlan(release, versions string) string {
	return "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: " + release + "\nfirst: blue\ndeploy: {command: none, versions: {" + versions + "}}\n" +
		"ramp: {steps: [50], hold: 30s}\n"
}

var bothServices = pipelinePlan("r1", "order: v2, payment: v2")

// runAlone begins a release, and runs it without an operator until it stops.
func (w *testCluster) runAlone(text string, opts ...Option) *record.Record {
	w.t.Helper()
	if _, err := w.newRunner().Replace(w.t.Context(), text, ""); err != nil {
		w.t.Fatal(err)
	}
	return w.continueAlone(opts...)
}

func (w *testCluster) continueAlone(opts ...Option) *record.Record {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Hour)
	defer cancel()
	rec, err := w.newRunner(append(opts, WithFailFast(true), WithSuspensionAtEnd())...).Run(ctx, "checkout")
	if err != nil {
		w.t.Fatalf("%v: %+v", err, rec)
	}
	return rec
}

func (w *testCluster) wantRules(want string) {
	w.t.Helper()
	if states := strings.Split(w.formatPublishedStates(), "\n"); states[len(states)-1] != want {
		w.t.Errorf("got the rules %s, want %s at the end", strings.Join(states, ", "), want)
	}
}

// onChange returns an option that calls f at the first change that meets a condition.
func onChange(isWanted func(record.Change) bool, f func()) Option {
	var isCalled atomic.Bool
	return WithObserver(func(c record.Change) {
		if isWanted(c) && !isCalled.Swap(true) {
			f()
		}
	})
}

func isAborting(c record.Change) bool { return c.Status == record.Aborting }

func TestReleaseRollsBackByItself(t *testing.T) {
	chat := newFakeChat(t)
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0.5))
		rec := w.runAlone(bothServices + "notify: [{url: 'http://127.0.0.1:1/chat'}]\n")
		if rec.State.Status != record.GivenUp || rec.Summary().EndedBy != "" || rec.RejectedVersions()["order"] != "v2" {
			t.Errorf("got %+v, ended by %q, with the rejected versions %v", rec.State, rec.Summary().EndedBy, rec.RejectedVersions())
		}
		w.wantDeployed("blue v2, blue v1")
		wantText(t, w.formatPublishedStates(), `out:full\nactive 0:\d+ registered:full\nactive 1:3 consuming:full\nactive 1:1 consuming:full\n.*\nidle 1:1 full:full$`)
		line := timeline.Of(rec, timeline.Input{})
		advice, _ := line.Advice("checkout")
		wantText(t, advice, `^to release a fix: bluegreen apply FILE --set order=VERSION --set payment=v2$`)
		wantText(t, line.Reason.String(), `order Place: \d+ of \d+ calls failed on blue`)
		chat.wantCounts(t, map[string]int{`"event":"gate-failed"`: 1, `"event":"finished"`: 1, `"event":"needs-person"`: 0})

		r := w.newRunner()
		for _, in := range []record.Input{record.Abort, record.GiveUp} {
			if after, err := r.Submit(t.Context(), "checkout", in, ""); err != nil || after.Revision != rec.Revision {
				t.Errorf("%s: got %v, want no error and no change", in, err)
			}
		}
		_, err := r.Submit(t.Context(), "checkout", record.Retry, "")
		wantIllegalInputError(t, err, "bluegreen apply FILE --set order=v2 --set payment=v2 --allow-aborted")
		fix, err := r.Begin(t.Context(), pipelinePlan("r2", "order: v3"))
		if err != nil {
			t.Fatal(err)
		}
		wantText(t, fix.Facts.Warning, `^this plan leaves out payment v2, which release r1 has rolled back too$`)
	})
}

func TestAbortedReleaseWaitsForAnOperator(t *testing.T) {
	zero := func(w *testCluster) {
		go func() { _, _ = w.newStore().Zero(w.t.Context(), "checkout", sdk.Blue, "alert") }() // the state shows its effect
	}
	rewriteAs0100 := func(w *testCluster) {
		text, err := w.newStore().Load(w.t.Context(), catalog.Release+"checkout")
		if err == nil {
			err = w.newStore().Replace(w.t.Context(), catalog.Release+"checkout", strings.Replace(text, "rollsBackByItself", "dropped", 1), text)
		}
		if err != nil {
			w.t.Error(err)
		}
	}
	for name, tt := range map[string]struct {
		plan    string
		inAbort func(*testCluster)
		opts    []Option
	}{
		"keepAborted":    {plan: bothServices + "keepAborted: true\n"},
		"manual step":    {plan: bothServices + "verify: {manual: true}\n"},
		"no versions":    {plan: watchedPlan},
		"emergency stop": {plan: bothServices, inAbort: zero},
		"0.10.0":         {plan: bothServices, inAbort: rewriteAs0100},
		"patched by hand": {plan: bothServices, inAbort: func(w *testCluster) {
			w.restartWithVersion("order", sdk.Green, "v1.1")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startShopTraffic(failNewCodeAtRate(0.5))
				if tt.inAbort != nil {
					tt.opts = []Option{onChange(isAborting, func() { tt.inAbort(w) })}
				}
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
				defer cancel()
				r := w.newRunner(append(tt.opts, WithFailFast(true))...)
				if _, err := r.Begin(ctx, tt.plan); err != nil {
					t.Fatal(err)
				}
				if rec, _ := r.Run(ctx, "checkout"); rec.State.IsRollback() || rec.Conviction() == "" {
					t.Errorf("got %+v, want an abort by the gate without a rollback", rec.State)
				}
				w.wantDeployed("blue v2")
			})
		})
	}
}

func TestAbortByAnOperatorIsNotRolledBack(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0))
		runUntilStatus(t, w, bothServices, record.Holding)
		w.submitAndRun(record.Abort, record.Aborted)
		if rec := w.continueAlone(); rec.State.Status != record.Aborted {
			t.Errorf("got %+v, want the release to stay aborted", rec.State)
		} else {
			wantText(t, rec.FixFlags(), `^--set order=VERSION --set payment=VERSION$`)
		}
	})
}

func TestRunnerWithoutTheCommandDoesNotRollBack(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0.5))
		runUntilStatus(t, w, bothServices, record.Aborting)
		if rec := w.continueAlone(WithDeployer(nil), WithCommands(&given.Set{})); rec.State.Status != record.Aborted {
			t.Errorf("got %+v, want the release to stay aborted", rec.State)
		}
		if rec := w.continueAlone(); rec.State.Status != record.GivenUp {
			t.Errorf("got %+v from a runner that can deploy, want a rollback", rec.State)
		}
	})
}

func TestChangedSubscriptionWaitsForTheFix(t *testing.T) {
	subscribing := func(selector inventory.Selector) inventory.Inventory {
		return inventory.Inventory{Groups: map[string]inventory.Group{"bill": {Topics: map[string]inventory.Subscription{"orders": {Selector: selector, HasColors: true}}}}}
	}
	withTrain(t, func(t *testing.T, w *train) {
		w.parts = map[string]inventory.Inventory{"search v1": subscribing("tags paid"), "search v2": subscribing("tags paid || refunded")}
		w.patch("search", "v1")
		r := w.newRunner(WithDeployer(w), withChecker(failingChecker{}), WithFailFast(true))
		if _, err := r.Begin(t.Context(), pipelinePlan("r1", "search: v2")+"gates: [{name: errors, command: none}]\n"); err != nil {
			t.Fatal(err)
		}
		if rec, err := r.Run(t.Context(), "checkout"); err != nil || rec.State.Status != record.Aborted || rec.Conviction() == "" {
			t.Errorf("got %+v, %v; want the release to stay aborted by its gate", rec.State, err)
		}
	})
}

// wearOutBlue releases order, while the unchanged payment fails on blue from the first deployment on. It returns the
// release after the failed trial, and the function that mends payment.
func (w *testCluster) wearOutBlue() (rec *record.Record, mend func()) {
	var isMended atomic.Bool
	w.startTrafficByProcess(func(id sdk.Identity, r *rand.Rand) bool {
		return len(w.deployLog) > 0 && id.Color == sdk.Blue && !isMended.Load() && r.IntN(2) == 0
	})
	rec = w.runAlone(pipelinePlan("r1", "order: v2"))
	if !rec.HasFailedTrial() {
		w.t.Fatalf("got %+v, want a failed trial", rec.State)
	}
	return rec, func() { isMended.Store(true) }
}

func TestColorThatFailsWithTheOldCodeIsDrainedAgain(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		rec, mend := w.wearOutBlue()
		wantText(t, w.formatPublishedStates(), `1:3 consuming:full\nactive 0:\d+ registered:full\nactive 0:\d+ out:full$`)
		wantText(t, rec.State.Why, `^blue does worse than green with the old code too.*payment`)
		wantText(t, timeline.Of(rec, timeline.Input{}).Next.Text("checkout"), `^bluegreen retry .*processes of blue`)
		if rec.RejectedVersions() != nil || w.newRunner().IsFaulty(t.Context(), rec) {
			t.Errorf("got the rejected versions %v or a faulty release, want neither", rec.RejectedVersions())
		}
		w.submitAndRun(record.Retry, record.Failed)
		mend()
		w.submitAndRun(record.Retry, record.GivenUp)
		w.wantRules("idle 1:1 full:full")
		w.wantDeployed("blue v2, blue v1")
		if rec := w.runAlone(pipelinePlan("r1", "order: v2"), WithJob(Job{Versions: map[string]string{"order": "v2"}})); rec.State.Status != record.Completed {
			t.Errorf("got %+v, want the same version to complete", rec.State)
		}
	})
}

func TestRollbackOfAnOperatorHasNoTrial(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.wearOutBlue()
		w.submitAndRun(record.Rollback, record.GivenUp)
		wantText(t, w.formatPublishedStates(), `out:full\nactive 0:\d+ registered:full\nactive 1:1 consuming:full\n.*\nidle 1:1 full:full$`)
	})
}

func TestRollbackOfAProgramHasTheTrial(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0.5))
		runUntilStatus(t, w, bothServices, record.Aborting)
		for range 2 { // the second call continues the first
			if rec, err := w.newRunner().Unasked().Submit(t.Context(), "checkout", record.Rollback, ""); err != nil || !rec.ReturnsOnTrial() {
				t.Fatalf("got %+v, %v; want a rollback with a trial", rec.State, err)
			}
		}
		w.continueAlone()
		wantText(t, w.formatPublishedStates(), `1:3 consuming:full\nactive 1:1 consuming:full\n.*\nidle 1:1 full:full$`)
	})
}

func TestFixWaitsForTheEndOfTheRollback(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(failNewCodeAtRate(0.5))
		fix := pipelinePlan("r2", "order: v2, payment: v3")
		w.runAlone(bothServices, onChange(record.Change.IsOwnRollback, func() {
			if _, err := w.newRunner().Replace(t.Context(), fix, ""); !errors.Is(err, ErrRollingBack) {
				t.Errorf("got %v, want %v", err, ErrRollingBack)
			}
			if preview, err := w.newRunner().PreviewBegin(t.Context(), fix, ""); err != nil || preview.Awaits != "r1" || len(preview.Refusals) > 0 {
				t.Errorf("got the preview %+v, %v; want a wait for r1", preview, err)
			}
		}))
		if rec, err := w.newRunner().Replace(t.Context(), fix, ""); err != nil || rec.Replaces != nil || rec.Facts.Warning != "" {
			t.Errorf("got %+v, %v; want an ordinary release", rec, err)
		}
	})
}
