package release

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// badCode is the way in which the new code is bad.
type badCode string

const (
	codeHangs   badCode = "hangs"
	codeCrashes badCode = "crashes"
)

// breakProcess makes a process stop following the rules, or disappear without a goodbye.
func (w *testCluster) breakProcess(key string, fault badCode) {
	w.mu.Lock()
	defer w.mu.Unlock()
	client := w.clients[key]
	if fault == codeHangs {
		client.AddPart("hang", sdk.PartFunc(func(*sdk.Channel) []sdk.Blocker { return []sdk.Blocker{message.Text("hangs")} }))
		return
	}
	w.backend.crashedBoots.Store(client.Identity().Boot, true)
}

// rollBackWithTwoRunners gives the input, and fails the test unless all processes get the old code.
func (w *testCluster) rollBackWithTwoRunners() {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), 10*time.Minute)
	defer cancel()
	if _, err := w.newRunner().Submit(ctx, "checkout", record.Rollback, ""); err != nil {
		w.t.Fatal(err)
	}
	var second sync.WaitGroup
	second.Go(func() { _, _ = w.newRunner(WithFailFast(true), WithAuthor("bob")).Run(ctx, "checkout") })
	rec, err := w.newRunner(WithFailFast(true)).Run(ctx, "checkout")
	second.Wait()
	if err != nil || rec.State.StatusText() != "rolled back" || w.formatVersions() != allOldVersions {
		w.t.Fatalf("got %v, %+v at %q, running %s; want it rolled back", err, rec.State, rec.Step(), w.formatVersions())
	}
	if doc, _ := w.newStore().Document(ctx, "checkout"); doc.Waived != nil || doc.Release.Back || doc.Zero != nil {
		w.t.Errorf("got the rules %+v, want no trace of the rollback", doc.Channel)
	}
}

func TestRollbackOfBadCodeInEveryStep(t *testing.T) {
	tier.Slow(t)
	p, err := plan.Parse(quickPlan)
	if err != nil {
		t.Fatal(err)
	}
	faults := []badCode{codeCrashes, codeHangs}
	for i, step := range p.Steps() {
		for _, fault := range soak.Pick(faults[i%2:i%2+1], faults) {
			t.Run(fmt.Sprintf("%s after %s", fault, step), func(t *testing.T) {
				withCluster(t, func(t *testing.T, w *testCluster) {
					if step.Kind == plan.Finish {
						w.beginAndRun(quickPlan, record.Completed)
					} else {
						w.runUntilStep(quickPlan, step.String(), record.Running)
					}
					_, _ = w.newStore().With(store.WithTimeout(0)).Zero(t.Context(), "checkout", sdk.Blue, "an alert") // refused in some steps
					for _, key := range []string{"payment/blue", "payment/green"} {
						if w.clients[key].Identity().Version == "v2" {
							w.breakProcess(key, fault)
						}
					}
					w.rollBackWithTwoRunners()
				})
			})
		}
	}
}

func TestRollbackBeginsWithTheColorThatIsDown(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(quickPlan, record.Completed)
		w.breakProcess("payment/blue", codeCrashes)
		p, err := w.newRunner().PreviewRollback(t.Context(), "checkout")
		if want := "deploy the old code to blue: order v1, payment v1"; err != nil || p.Actions[1] != want {
			t.Fatalf("got %v, %+v; want %s", err, p, want)
		}
		if w.rollBackWithTwoRunners(); w.formatDeployLog() != "blue v2, green v2, blue v1, green v1" {
			t.Errorf("deployed %s, want blue restored first", w.formatDeployLog())
		}
	})
}

func TestRollbackDeploysOldCodeThatIsDown(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(quickPlan, "promote blue", record.Running)
		w.breakProcess("payment/green", codeCrashes)
		rec, _ := w.newRunner().Get(t.Context(), "checkout")
		if got := w.newRunner().Possible(t.Context(), rec); !slices.Equal(got, []record.Input{record.Pause, record.Rollback}) {
			t.Errorf("got %v, want no abort", got)
		}
		if w.rollBackWithTwoRunners(); w.formatDeployLog() != "blue v2, green v1, blue v1" {
			t.Errorf("deployed %s, want green restarted first", w.formatDeployLog())
		}
	})
}

func TestFixBeginsWhileAServiceIsDown(t *testing.T) {
	tier.Slow(t)
	for name, tt := range map[string]struct {
		down             []string
		services, wanted string
		hasRamp          bool
	}{
		"only that service":  {[]string{"payment/blue", "payment/green"}, "payment", "blue v2, green v2", false},
		"other services too": {[]string{"payment/blue", "payment/green"}, "order, payment", "blue v2, green v2", false},
		"another service":    {[]string{"payment/blue", "payment/green"}, "order", "blue v2, green v2", true},
		"on one colour":      {[]string{"payment/green"}, "payment", "green v2, blue v2", true},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.beginAndRun(quickPlan, record.Completed)
				for _, key := range tt.down {
					w.breakProcess(key, codeCrashes)
				}
				w.deployLog, w.backend.publishedStates = nil, nil
				w.beginAndRun(strings.Replace(withReleaseName(quickPlan, "fix"), "none", "none, services: ["+tt.services+"]", 1)+"ramp: {steps: [1], hold: 0s}\n", record.Completed)
				if hasRamp := strings.Contains(w.formatPublishedStates(), "99"); hasRamp != tt.hasRamp || w.formatDeployLog() != tt.wanted {
					t.Errorf("got %s, ramp %t; want %s, ramp %t", w.formatDeployLog(), hasRamp, tt.wanted, tt.hasRamp)
				}
			})
		})
	}
}

func TestServiceThatNeverRanIsRefused(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(quickPlan, record.Completed)
		if _, err := w.newStore().Configure(t.Context(), "checkout", store.Basics{Services: []string{"order", "payment", "stok"}}); err != nil {
			t.Fatal(err)
		}
		if rec := w.beginAndRun(withReleaseName(quickPlan, "r2"), record.Failed); !strings.Contains(rec.State.Why, "stok/blue short") {
			t.Errorf("failed because %s", rec.State.Why)
		}
	})
}

func TestHotfixOfOneServiceRestoresTheOthers(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(quickPlan, "promote blue", record.Running)
		w.submitAndRun(record.Abort, record.Aborted)
		if _, err := w.newRunner().Replace(t.Context(), strings.Replace(withReleaseName(quickPlan, "fix"), "none", "none, services: [payment]", 1), ""); err != nil {
			t.Fatal(err)
		}
		w.runExpectingStatus(record.Completed)
		if want := "order/blue v1, order/green v1, payment/blue v2, payment/green v2"; w.formatVersions() != want {
			t.Errorf("got %s, want %s", w.formatVersions(), want)
		}
		w.rollBackWithTwoRunners()
	})
}

func TestGiveUpWaitsForARestartIfVersionsAreEqual(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		_, _ = w.newRunner().Begin(t.Context(), strings.Replace(quickPlan, "none", "none, timeout: 1m", 1)+"verify: {manual: true}\n")
		restart := record.Deployment{Color: sdk.Blue, Services: []string{"order", "payment"}, Restore: true} // keeps the version
		w.runExpectingStatus(record.Waiting, WithDeployer(deployFunc(func(record.Deployment) error { return w.Deploy(t.Context(), restart) })))
		w.submitAndRun(record.Abort, record.Aborted)
		_ = w.Deploy(t.Context(), restart) // a supervisor restarts the aborted code
		<-time.After(time.Minute)
		_, _ = w.newRunner().Submit(t.Context(), "checkout", record.GiveUp, "")
		if rec := w.runExpectingStatus(record.Failed, WithDeployer(deployFunc(func(record.Deployment) error { return nil }))); !strings.Contains(rec.State.Why, "not been restarted") {
			t.Errorf("failed because %s", rec.State.Why)
		}
		w.submitAndRun(record.Rollback, record.GivenUp)
	})
}

func TestRecordWithoutCodeContinues(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(quickPlan, "open green", record.Running)
		want, _ := w.newRunner().Get(t.Context(), "checkout")
		w.backend.Put(catalog.Release+"checkout", strings.Replace(want.StoredText(), "\ncode:", "\nignored:", 1))
		if got, err := w.newRunner().Get(t.Context(), "checkout"); err != nil || got.StoredText() == want.StoredText() || !reflect.DeepEqual(got.Code, want.Code) {
			t.Fatalf("got %v, %+v; want %+v", err, got, want.Code)
		}
		w.rollBackWithTwoRunners()
	})
}

func TestManualReleaseIsAbortedWithoutAColor(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		s, ctx := w.newStore(), t.Context()
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		expect := func(want sdk.Color) *store.Status {
			t.Helper()
			st, _ := s.Status(ctx, "checkout")
			if got, err := record.ColorToAbort(st); got != want || slices.Contains(record.Possible(nil, st), record.Rollback) != (err == nil) {
				t.Fatalf("got %s, %v, and %v are offered; want %s", got, err, record.Possible(nil, st), want)
			}
			return st
		}
		release := func() {
			must(s.Close(ctx, "checkout", sdk.Green))
			must(nil, w.Deploy(ctx, record.Deployment{Color: sdk.Green, Services: []string{"payment"}}))
			must(s.Open(ctx, "checkout", sdk.Green))
			must(s.Share(ctx, "checkout", sdk.Both(1)))
			must(s.Promote(ctx, "checkout", sdk.Green))
			must(s.Close(ctx, "checkout", sdk.Blue))
		}
		must(s.Activate(ctx, "checkout", sdk.Release{}))
		expect(sdk.Neutral)
		release()
		w.breakProcess("payment/green", codeCrashes)
		must(w.newRunner().AbortByHand(ctx, expect(sdk.Green).Channel, sdk.Green))
		if ch := expect(sdk.Green).Channel; ch.Stage.Green != sdk.Out || ch.Stage.Blue != sdk.Full {
			t.Errorf("got %+v, want only blue", ch.Stage)
		}
		release()
		must(nil, w.Deploy(ctx, record.Deployment{Color: sdk.Blue, Services: []string{"payment"}}))
		expect(sdk.Neutral)
	})
}

func TestRollbackRestartsBrokenServicesWithoutBatches(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(strings.Replace(quickPlan, "none", "none, batches: {}", 1), record.Completed)
		w.breakProcess("payment/green", codeCrashes)
		w.breakProcess("payment/blue", codeHangs)
		_, _ = w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "")
		got := ""
		w.runExpectingStatus(record.GivenUp, WithDeployer(deployFunc(func(d record.Deployment) error {
			got += fmt.Sprintf("%s %v %d; ", d.Color, d.Services, len(d.Processes))
			return w.Deploy(t.Context(), d)
		})))
		if want := "green [payment] 0; green [order] 1; blue [payment] 0; blue [order] 1; "; got != want {
			t.Errorf("got %s\nwant %s", got, want)
		}
	})
}
