package release

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// manualPlan waits for an operator at a share of 50 %.
var manualPlan = strings.Replace(shopPlan, "ramp: {steps: [1, 50], hold: 1m}", "ramp: {steps: [50], manual: true}", 1)

// runForDuration runs the release for d, and calls f at the same time.
func (w *testCluster) runForDuration(d time.Duration, f func()) *record.Record {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), d)
	defer cancel()
	var running sync.WaitGroup
	running.Go(func() { _, _ = w.newRunner().Run(ctx, "checkout") })
	f()
	running.Wait()
	rec, err := w.newRunner().Get(w.t.Context(), "checkout")
	if err != nil {
		w.t.Fatal(err)
	}
	return rec
}

func (w *testCluster) promote() {
	w.t.Helper()
	if _, err := w.newRunner().Submit(w.t.Context(), "checkout", record.Continue, ""); err != nil {
		w.t.Fatal(err)
	}
}

func TestProcessDisconnectedDuringWaitBlocksRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		runUntilStatus(t, w, manualPlan, record.Waiting)
		w.runForDuration(time.Minute, func() {
			w.backend.PutAgent(sdk.Report{Identity: sdk.Identity{Service: "order", Color: sdk.Green, Version: "v1", Host: "pod-3", Boot: "late"}})
			<-time.After(10 * time.Second)
			w.backend.RemoveAgent("late")
		})
		w.promote()
		rec, _ := runUntilStatus(t, w, manualPlan, record.Failed) // another runner: it knows only the stored roster
		if rec.State.Status != record.Failed || !strings.Contains(rec.State.Why, "[late] missing") {
			t.Errorf("got %+v, want a step that fails because the process is missing", rec.State)
		}
	})
}

// restartWithVersion restarts the process of a service and colour with another version, as a GitOps tool does.
func (w *testCluster) restartWithVersion(service string, c sdk.Color, version string) {
	defer func() { <-time.After(10 * time.Second) }() // until it has reported
	w.mu.Lock()
	defer w.mu.Unlock()
	sdktest.Shutdown(w.t, w.clients[service+"/"+c.String()])
	w.startProcess(service, c, version)
}

func TestOldCodeOnTheNewColourStopsTheRelease(t *testing.T) {
	for name, tt := range map[string]struct {
		plan string
		at   record.Status
	}{"while it waits": {manualPlan, record.Waiting}, "in a hold": {shopPlan, record.Holding}} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				rec, _ := runUntilStatus(t, w, tt.plan, tt.at)
				stoppedAt := rec.State.At
				w.restartWithVersion("order", sdk.Blue, "v1")
				if tt.at == record.Waiting {
					w.promote()
					stoppedAt++
				}
				before := w.formatPublishedStates()
				rec, _ = runUntilStatus(t, w, tt.plan, record.Failed)
				if want := `has version "v1", but this release expects colour blue to have version "v2"`; !strings.Contains(rec.State.Why, want) || rec.State.At != stoppedAt || w.formatPublishedStates() != before {
					t.Fatalf("got %+v, want a failure at step %d with %q and no publish", rec.State, stoppedAt, want)
				}
				w.restartWithVersion("order", sdk.Blue, "v2")
				if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Retry, ""); err != nil {
					t.Fatal(err)
				}
				if rec, _ = runUntilStatus(t, w, tt.plan, record.Completed); rec.State.Status != record.Completed {
					t.Errorf("after the repair: %+v", rec.State)
				}
			})
		})
	}
}

// The version of the plan must hold when the colour is opened, not only when it was deployed.
func TestVersionChangesBetweenDeploymentAndOpen(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		text := strings.Replace(shopPlan, "warm: 10s", "warm: 10s, version: v2", 1) + "gates: [{name: warm, warmUp: {uptime: 1s}}]\n"
		rec, _ := runUntilStatus(t, w, text, record.Failed, withChecker(checkerFunc(func(s verdict.Subject) {
			if s.Step == "open blue" {
				w.restartWithVersion("order", sdk.Blue, "v1")
			}
		})))
		if rec.Step().String() != "open blue" || !strings.Contains(rec.State.Why, `has version "v1", not "v2"`) {
			t.Errorf("got %+v at %s, want that open blue fails", rec.State, rec.Step())
		}
	})
}

// checkerFunc passes every gate.
type checkerFunc func(verdict.Subject)

func (f checkerFunc) Check(_ context.Context, _ *plan.Gate, s verdict.Subject) verdict.Answer {
	f(s)
	return verdict.Answer{}
}

func TestRampStopsWhenOldCodeProcessesDie(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		text := strings.Replace(shopPlan, "hold: 1m", "hold: 5m", 1)
		runUntilStatus(t, w, text, record.Holding)
		before := w.formatPublishedStates()
		dead := w.clients["order/green"]
		sdktest.Shutdown(t, dead)
		rec, _ := runUntilStatus(t, w, text, record.Failed)
		if !strings.Contains(rec.State.Why, "order/green down") || rec.Step().String() != "share blue=1 green=99" {
			t.Fatalf("got %+v at %s, want a failure at 1 %% that names order/green", rec.State, rec.Step())
		}
		if _, err := w.newRunner().Abort(t.Context(), "checkout", ""); err == nil || !strings.Contains(err.Error(), "green cannot take all traffic") {
			t.Errorf("abort: got %v, want a refusal", err)
		}
		if got := w.formatPublishedStates(); got != before {
			t.Errorf("published:\n%s\nwant:\n%s", got, before)
		}
		w.startProcess("order", sdk.Green, "v1")
		if rec, _ = runUntilStatus(t, w, text, record.Aborted); rec.State.Status != record.Aborted {
			t.Errorf("after the return of green: %+v", rec.State)
		}
	})
}
