package release

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// startShopTraffic sends 20 requests a second from the gateway through order to payment, until the test ends.
// fails decides whether payment fails a request.
func (w *testCluster) startShopTraffic(fails func(version string, r *rand.Rand) bool) {
	w.startTrafficByProcess(func(id sdk.Identity, r *rand.Rand) bool { return fails(id.Version, r) })
}

func (w *testCluster) startTrafficByProcess(fails func(sdk.Identity, *rand.Rand) bool) {
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	w.t.Cleanup(func() { cancel(); done.Wait() })
	r := rand.New(rand.NewPCG(1, 2))
	var serve func(name string, text string) (hasFailed bool)
	serve = func(name string, text string) (hasFailed bool) {
		client := w.clients[name]
		_, trail := tracing.New(client).Receive(ctx, text, text != "")
		if !trail.Open(client.Activity()) {
			return false
		}
		defer trail.Close()
		d, _ := sdk.Find(trail.Decisions(), "checkout")
		switch id := client.Identity(); id.Service {
		case "gateway":
			hasFailed = serve("order/"+d.Color.String(), trail.Text())
		case "order":
			trail.SetOperation("", "Place")
			hasFailed = serve("payment/"+d.Color.String(), trail.Text())
		default:
			trail.SetOperation("", "Charge")
			hasFailed = fails(id, r)
		}
		if hasFailed {
			trail.Fail()
		}
		return hasFailed
	}
	done.Go(func() {
		for tick := time.Tick(500 * time.Millisecond); ctx.Err() == nil; <-tick {
			w.mu.Lock()
			for range 10 {
				serve("gateway/"+sdk.Neutral.String(), "")
			}
			w.mu.Unlock()
		}
	})
}

func failNewCodeAtRate(part float64) func(string, *rand.Rand) bool {
	return func(version string, r *rand.Rand) bool { return version == "v2" && r.Float64() < part }
}

// failFromStep lets no request fail before the release has reached the step. Otherwise requests that
// happen to arrive in a short step before it would abort the release there.
func (w *testCluster) failFromStep(step string, fails func(string, *rand.Rand) bool) func(string, *rand.Rand) bool {
	runner, isReached := w.newRunner(), false
	return func(version string, r *rand.Rand) bool {
		if !fails(version, r) {
			return false
		}
		if !isReached {
			rec, err := runner.Get(w.t.Context(), "checkout")
			isReached = err == nil && rec.Step().String() == step
		}
		return isReached
	}
}

const healthPlan = `
apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {command: none, warm: 30s}
` + withoutRamp

// TestBadCodeIsAborted: the default gate aborts bad code wherever the release is at that time.
func TestBadCodeIsAborted(t *testing.T) {
	for name, tt := range map[string]struct{ plan, step string }{
		"in a hold":                   {"ramp: {steps: [25, 50], hold: 10m}", "share blue=1 green=3"},
		"in an automatic hold":        {"ramp: {steps: [25, 50], hold: auto}", "share blue=1 green=3"},
		"while it waits for a person": {"ramp: {steps: [25], manual: true}", "share blue=1 green=3"},
		"during the acceptance":       {"verify: {manual: true}", "accept blue"},
		"without any hold":            {"", "close green"},
		"next to a gate with its name": {
			"ramp: {steps: [25], hold: 10m}\ngates: [{name: health, errorLogs: {max: 1}, noData: pass}]", "share blue=1 green=3",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startShopTraffic(w.failFromStep(tt.step, failNewCodeAtRate(0.4)))
				rec, seen := runUntilStatus(t, w, healthPlan+tt.plan+"\n", record.Aborted)
				if rec.State.Status != record.Aborted || !strings.Contains(rec.State.Why, "has failed: worse: ") || !strings.Contains(rec.State.Why, "calls failed on blue") {
					t.Fatalf("ended as %+v", rec.State)
				}
				stored, err := w.newRunner().Get(t.Context(), "checkout")
				if err != nil {
					t.Fatal(err)
				}
				if why := timeline.Of(stored, timeline.Input{}).Reason; why.Code() != "gate.failed" || stored.Summary().Why != why {
					t.Errorf("got the stored reason %#v, want one that the panel and its history translate", why)
				}
				if bad := seen[len(seen)-2]; bad.Input != record.GateBad || bad.Step != tt.step {
					t.Errorf("got %v, want a failed gate in the step %s", bad, tt.step)
				}
				if got := w.formatDeployLog(); got != "blue v2" {
					t.Errorf("deployed %s, want blue alone", got)
				}
			})
		})
	}
}

func TestBadCodeIsAbortedWhilePaused(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		text := healthPlan + "ramp: {steps: [25], hold: 10m}\n"
		w.startShopTraffic(failNewCodeAtRate(0.4))
		runUntilStatus(t, w, text, record.Holding)
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Pause, ""); err != nil {
			t.Fatal(err)
		}
		if rec, _ := runUntilStatus(t, w, text, record.Aborted); rec.State.Status != record.Aborted {
			t.Errorf("ended as %+v", rec.State)
		}
	})
}

// TestBadCodePassesIfHealthGateIsOffOrTolerant also shows that nothing else stops the code of the other tests.
func TestBadCodePassesIfHealthGateIsOffOrTolerant(t *testing.T) {
	for _, health := range []string{"{off: true}", "{tolerance: {failureMargin: 60%}}"} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.startShopTraffic(failNewCodeAtRate(0.4))
			text := healthPlan + "ramp: {steps: [25], hold: 2m}\ngates: [{name: health, health: " + health + "}]\n"
			if rec, _ := runUntilStatus(t, w, text, record.Aborted); rec.State.Status != record.Completed {
				t.Errorf("health: %s: ended as %+v", health, rec.State)
			}
		})
	}
}

// TestHotfixVerdictIgnoresEarlierFailures: the failures of the aborted code, which the gateway has counted too, do not
// count against the code of the next deployment.
func TestHotfixVerdictIgnoresEarlierFailures(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		text, isFixed := healthPlan+"ramp: {steps: [25], hold: 2m}\n", false
		w.startShopTraffic(func(version string, _ *rand.Rand) bool { return version == "v2" && !isFixed })
		if rec, _ := runUntilStatus(t, w, text, record.Aborted); rec.State.Status != record.Aborted {
			t.Fatalf("ended as %+v", rec.State)
		}
		w.mu.Lock()
		isFixed = true
		w.mu.Unlock()
		rec, err := w.newRunner().Submit(t.Context(), "checkout", record.Retry, "")
		if err != nil || !rec.LastVerdict().IsZero() {
			t.Fatalf("after the retry: %v, verdict %q", err, rec.LastVerdict())
		}
		if rec, _ = runUntilStatus(t, w, text, record.Aborted); rec.State.Status != record.Completed || !strings.HasPrefix(rec.LastVerdict().String(), "healthy after ") {
			t.Errorf("ended as %+v with the verdict %q", rec.State, rec.LastVerdict())
		}
	})
}

func TestAutoHoldEndsAfterEnoughRequests(t *testing.T) {
	for name, tt := range map[string]struct {
		share         string
		hasTraffic    bool
		least, most   time.Duration
		verdictPrefix string
	}{
		"much traffic":   {"90", true, plan.AutoHold, 70 * time.Second, "healthy"},
		"little traffic": {"6", true, 90 * time.Second, 4 * time.Minute, "healthy"},
		"no traffic":     {"50", false, plan.AutoMaxHold, plan.AutoMaxHold + 20*time.Second, "no evidence"},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				if tt.hasTraffic {
					w.startShopTraffic(failNewCodeAtRate(0))
				}
				rec, _ := runUntilStatus(t, w, healthPlan+"ramp: {steps: ["+tt.share+"], hold: auto}\n", record.Aborted)
				held := rec.Times()[4].Hold // of the step of the ramp
				if rec.State.Status != record.Completed || held < tt.least || held > tt.most || !strings.HasPrefix(rec.LastVerdict().String(), tt.verdictPrefix) {
					t.Errorf("%s after holds of %v: %s; want %v to %v: %s", rec.State.Status, held, rec.LastVerdict(), tt.least, tt.most, tt.verdictPrefix)
				}
			})
		})
	}
}

// TestOldCodeIsNotReplacedWhileReportsAreUnreadable: reports that cannot be read abort nothing, and the old code is not
// replaced without them.
func TestOldCodeIsNotReplacedWhileReportsAreUnreadable(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		text := healthPlan + "verify: {manual: true}\n"
		runUntilStatus(t, w, text, record.Waiting)
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Continue, ""); err != nil {
			t.Fatal(err)
		}
		w.backend.agentsErr.Store(new(errors.New("no answer from Nacos")))
		rec, _ := runUntilStatus(t, w, text, record.Failed)
		if rec.State.Status != record.Failed || !strings.Contains(rec.State.Why, "gate health: no answer for too long") || w.formatDeployLog() != "blue v2" {
			t.Fatalf("ended as %+v, deployed %s", rec.State, w.formatDeployLog())
		}
		w.backend.agentsErr.Store(nil)
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Retry, ""); err != nil {
			t.Fatal(err)
		}
		if rec, _ = runUntilStatus(t, w, text, record.Aborted); rec.State.Status != record.Completed {
			t.Errorf("ended as %+v", rec.State)
		}
	})
}
