package release

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestExternalServiceIsReleasedTwiceAndRolledBack(t *testing.T) {
	tier.Slow(t)
	for name, opts := range map[string]javaOptions{
		"Dubbo":             {},
		"without timestamp": {lacksTimestamp: true},
		"slow clock":        {clockError: -time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			withMixedCluster(t, opts, func(t *testing.T, w *mixedCluster) {
				w.release(mixedPlan("v2", ""), record.Completed)
				w.wantStock("blue v2, green v2", "v2")
				rec := w.release(mixedPlan("v3", "")+mixedRamp, record.Completed)
				if !w.hasRamped() || len(rec.Facts.Down) > 0 || w.hasWarned("bg.version") {
					t.Errorf("got %+v and the states\n%s\nwant a ramp and no warning", rec.Facts, w.formatPublishedStates())
				}
				w.stopGuards() // nothing that the rollback needs is in their memory
				time.Sleep(2 * time.Hour)
				w.startGuards()
				time.Sleep(time.Minute)
				w.rollBack()
				w.wantStock("green v2, blue v2", "v2")
			})
		})
	}
}

func TestDeploymentWaitsForExternalInstances(t *testing.T) {
	for name, c := range map[string]struct {
		javaOptions
		release, installed, want string
	}{
		"not restarted":            {release: "v2", want: "stock/blue 10.0.1.0:20880"},
		"same version":             {release: "v1", want: "has not been restarted yet"},
		"same version, no start":   {javaOptions{lacksTimestamp: true}, "v1", "", "has not been restarted yet"},
		"no version in the record": {javaOptions{lacksVersion: true}, "v2", "", "has not been restarted yet"},
		"wrong version":            {release: "v2", installed: "v7", want: `has version "v7", not "v2"`},
	} {
		t.Run(name, func(t *testing.T) {
			withMixedCluster(t, c.javaOptions, func(t *testing.T, w *mixedCluster) {
				w.isStuck, w.stockVersion = c.installed == "", c.installed
				rec := w.release(mixedPlan(c.release, ""), record.Failed)
				if !strings.Contains(rec.State.Why, c.want) || !strings.HasSuffix(w.formatPublishedStates(), "out:full") {
					t.Errorf("failed because %s, after\n%s\nwant %q while blue is out", rec.State.Why, w.formatPublishedStates(), c.want)
				}
			})
		})
	}
}

func TestRestartOfTheGuardIsNoDeployment(t *testing.T) {
	withMixedCluster(t, javaOptions{lacksVersion: true}, func(t *testing.T, w *mixedCluster) {
		w.isStuck = true
		w.release(mixedPlan("v2", ""), record.Failed)
		w.stopGuards()
		w.startGuards()
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Retry, ""); err != nil {
			t.Fatal(err)
		}
		if rec := w.runUntil(record.Failed); !strings.Contains(rec.State.Why, "has not been restarted yet") {
			t.Errorf("failed because %s, want the missing restart", rec.State.Why)
		}
	})
}

func TestRollbackOfExternalServiceLeavesTheOldColorAlone(t *testing.T) {
	for name, isGuardAway := range map[string]bool{"guard runs": false, "guard is away for two minutes": true} {
		t.Run(name, func(t *testing.T) {
			withMixedCluster(t, javaOptions{}, func(t *testing.T, w *mixedCluster) {
				w.release(mixedPlan("v2", "")+"ramp: {steps: [50], manual: true}\n", record.Waiting)
				if isGuardAway {
					w.stopGuards()
					defer time.AfterFunc(2*time.Minute, func() {
						w.mu.Lock()
						defer w.mu.Unlock()
						w.startGuards()
					}).Stop()
				}
				w.rollBack()
				w.wantStock("blue v1", "v1")
			})
		})
	}
}

func TestRollbackDeploysExternalInstancesThatAreDown(t *testing.T) {
	withMixedCluster(t, javaOptions{}, func(t *testing.T, w *mixedCluster) {
		w.release(mixedPlan("v2", "")+"ramp: {steps: [50], manual: true}\n", record.Waiting)
		w.restartStock(sdk.Green, "", nil)
		time.Sleep(10 * time.Second)
		w.rollBack()
		w.wantStock("green v1, blue v1", "v1")
	})
}

func TestExternalInstanceWithWrongVersionStopsTheRamp(t *testing.T) {
	withMixedCluster(t, javaOptions{}, func(t *testing.T, w *mixedCluster) {
		w.release(mixedPlan("v2", "")+"ramp: {steps: [50], manual: true}\n", record.Waiting)
		w.restartStock(sdk.Blue, "v1", []store.Restarting{{Address: "10.0.1.1:20880"}})
		time.Sleep(time.Minute)
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Continue, ""); err != nil {
			t.Fatal(err)
		}
		why := w.runUntil(record.Failed).State.Why
		if !strings.Contains(why, "10.0.1.1:20880") || !strings.Contains(why, `has version "v1", but this release expects colour blue to have version "v2"`) {
			t.Errorf("failed because %s, want the instance and its version", why)
		}
	})
}

func TestExternalInstancesRestartInBatches(t *testing.T) {
	for name, opts := range map[string]javaOptions{"with version": {}, "without version": {lacksVersion: true}} {
		t.Run(name, func(t *testing.T) {
			withMixedCluster(t, opts, func(t *testing.T, w *mixedCluster) {
				w.release(mixedPlan("v2", ", services: [stock], batches: {}"), record.Completed)
				w.wantStock("blue v2 stock 10.0.1.0 10.0.1.0:20880 -, blue v2 stock 10.0.1.1 10.0.1.1:20880 -, "+
					"green v2 stock 10.0.2.0 10.0.2.0:20880 -, green v2 stock 10.0.2.1 10.0.2.1:20880 -", "v2")
			})
		})
	}
}

func TestReleaseSaysWhatItCannotCheck(t *testing.T) {
	for want, opts := range map[string]javaOptions{
		"the external instances of stock have no version in their records": {lacksVersion: true},
		"the external instances of stock are not listed in any report":     {hasOldGuard: true},
	} {
		t.Run(want, func(t *testing.T) {
			withMixedCluster(t, opts, func(t *testing.T, w *mixedCluster) {
				w.release(mixedPlan("v2", ""), record.Completed)
				if w.release(mixedPlan("v3", "")+mixedRamp, record.Completed); !w.hasRamped() || !w.hasWarned(want) {
					t.Errorf("got ramp %t, warning %t; want both", w.hasRamped(), w.hasWarned(want))
				}
				p, err := w.newRunner().PreviewRollback(t.Context(), "checkout")
				if err != nil || len(p.Warnings) != 1 || !strings.Contains(p.Warnings[0].String(), "the old version of service stock is unknown") {
					t.Errorf("got %+v, %v; want a warning about the old version", p, err)
				}
			})
		})
	}
}

func TestRampIsSkippedOnlyWithProof(t *testing.T) {
	registryWith := func(service string) store.Option {
		return store.WithRegistry(func(context.Context, []string) (map[string][]store.Instance, error) {
			return map[string][]store.Instance{service: {{Address: "a:1", Color: sdk.Blue}, {Address: "b:1", Color: sdk.Green}}}, nil
		})
	}
	for name, c := range map[string]struct {
		fault   func(*mixedCluster)
		options []store.Option
		want    record.Status // Completed without a ramp, or Failed before the first publish
	}{
		"the guard sees no instance": {want: record.Completed, fault: func(w *mixedCluster) {
			w.restartStock(sdk.Blue, "", nil)
			w.restartStock(sdk.Green, "", nil)
			time.Sleep(10 * time.Second)
		}},
		"the guard has ended": {want: record.Failed, fault: (*mixedCluster).stopGuards},
		"the guard reads the wrong records": {want: record.Failed, options: []store.Option{registryWith("stock")}, fault: func(w *mixedCluster) {
			w.restartStock(sdk.Blue, "", nil)
			w.restartStock(sdk.Green, "", nil)
			time.Sleep(time.Minute)
		}},
		"registered processes do not report": {want: record.Failed, options: []store.Option{registryWith("order")}, fault: func(w *mixedCluster) {
			w.hideReports(time.Hour, "order/blue", "order/green")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withMixedCluster(t, javaOptions{}, func(t *testing.T, w *mixedCluster) {
				w.release(mixedPlan("v2", ""), record.Completed)
				c.fault(w)
				rec := w.release(mixedPlan("v3", "")+mixedRamp, c.want, c.options...)
				isDown := c.want == record.Completed
				if states := w.formatPublishedStates(); w.hasRamped() || (states != "") != isDown || (len(rec.Facts.Down) > 0) != isDown {
					t.Errorf("got %+v and the states\n%s\nwant down = %t", rec.Facts, states, isDown)
				}
			})
		})
	}
}

func TestAbortSaysThatExternalInstancesStillConsume(t *testing.T) {
	const want = "the new code on blue still consumes messages without the SDK, as consumer group books; to stop that, run: bluegreen rollback checkout"
	brokers := store.WithPlainConsumers(func(context.Context) (map[string][]string, error) {
		return map[string][]string{"books": {"10.0.1.0@7"}, "mail": {"10.0.2.0@7"}}, nil
	})
	withMixedCluster(t, javaOptions{}, func(t *testing.T, w *mixedCluster) {
		chat := newFakeChat(t)
		if rec := w.release(mixedPlan("v2", "")+"ramp: {steps: [50], manual: true}\n"+chatLine, record.Waiting, brokers); rec.RemainingWorkText() != "" {
			t.Errorf("before the abort: got %q, want no text", rec.RemainingWorkText())
		}
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Abort, ""); err != nil {
			t.Fatal(err)
		}
		if got := w.runUntil(record.Aborted, brokers).RemainingWorkText(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		w.rollBack()
		chat.wantCounts(t, map[string]int{want: 1})
	})
}
