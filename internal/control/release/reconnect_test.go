package release

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/release/observe"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const manualRampPlan = quickPlan + "ramp: {steps: [50], manual: true}\n"

// hideReports hides the reports of processes for a time, as if they were reconnecting.
func (w *testCluster) hideReports(d time.Duration, keys ...string) {
	for _, key := range keys {
		boot := w.clients[key].Identity().Boot
		w.backend.crashedBoots.Store(boot, true)
		timer := time.AfterFunc(d, func() { w.backend.crashedBoots.Delete(boot) })
		w.t.Cleanup(func() { timer.Stop() })
	}
}

// No runner has seen an outage, so only time tells whether the processes are dead.
func TestRollbackLetsTheOldCodeReconnect(t *testing.T) {
	const quick, long = "blue v2, blue v1", "blue v2, green v1, blue v1"
	for name, c := range map[string]struct {
		hidden          string
		absence         time.Duration
		wantDeployments string
	}{
		"green returns":       {"order/green", 20 * time.Second, quick},
		"both colours return": {"order/green order/blue", 20 * time.Second, quick},
		"green is dead":       {"order/green", time.Hour, long},
		"both are dead":       {"order/green order/blue", time.Hour, long},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.beginAndRun(manualRampPlan, record.Waiting)
				w.hideReports(c.absence, strings.Fields(c.hidden)...)
				p, err := w.newRunner().PreviewRollback(t.Context(), "checkout")
				if want := "the green processes of order do not report"; err != nil || !p.Aborts || !strings.Contains(message.Join(p.Warnings...).String(), want) {
					t.Errorf("got %+v, %v; want an abort, and the warning %q", p, err, want)
				}
				began, rec := time.Now(), w.submitAndRun(record.Rollback, record.GivenUp)
				if got := w.formatDeployLog(); got != c.wantDeployments || w.formatVersions() != allOldVersions {
					t.Errorf("got the deployments %s and the versions %s; want %s", got, w.formatVersions(), c.wantDeployments)
				}
				wantWhy := "ticket-7"
				if c.wantDeployments == long {
					wantWhy += "; the old code must be deployed before it gets traffic, because green has no process of service order with the old code"
				}
				if got := rec.Summary().Why; got.String() != wantWhy {
					t.Errorf("got the reason %q, want %q", got, wantWhy)
				}
				if waited := lastRollbackTime(rec).Sub(began); waited > fleet.ReconnectTime+5*time.Second {
					t.Errorf("the rollback chose its way after %v", waited)
				}
			})
		})
	}
}

// The deadline of the abort comes before the lost process has had its time to reconnect.
func TestRollbackDoesNotFailWhileItWaitsForALostProcess(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startProcess("order", sdk.Green, "v1") // a second one
		w.beginAndRun(manualRampPlan, record.Waiting)
		w.hideReports(time.Hour, "order/green")
		began, rec := time.Now(), w.submitAndRun(record.Rollback, record.GivenUp)
		if i := slices.IndexFunc(rec.Log, record.IsBlockedAbort); i >= 0 {
			t.Errorf("got the change %v, want no failure", rec.Log[i])
		}
		if took := time.Since(began); took > 2*fleet.ReconnectTime || w.formatDeployLog() != "blue v2, blue v1" {
			t.Errorf("got the deployments %s after %v; want none on green, and one wait", w.formatDeployLog(), took)
		}
	})
}

func lastRollbackTime(rec *record.Record) (at time.Time) {
	for _, c := range rec.Log {
		if c.Input == record.Rollback {
			at = c.At
		}
	}
	return at
}

// The first read has no reports at all, and the read of the abort has only some.
func TestRollbackLetsTheOldCodeReconnectAfterARefusal(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(manualRampPlan, record.Waiting)
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, ""); err != nil {
			t.Fatal(err)
		}
		w.hideReports(20*time.Second, "order/green")
		r := w.newRunner()
		r.store = store.New(&emptyOnceBackend{fakeBackend: w.backend}, store.WithPoll(testPollInterval))
		if _, err := r.Run(t.Context(), "checkout"); err != nil || w.formatDeployLog() != "blue v2, blue v1" {
			t.Errorf("got %v and the deployments %s; want none on green", err, w.formatDeployLog())
		}
	})
}

// emptyOnceBackend has no reports at its first read.
type emptyOnceBackend struct {
	*fakeBackend
	once sync.Once
}

func (b *emptyOnceBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	reports, err := b.fakeBackend.Agents(ctx)
	b.once.Do(func() { reports = nil })
	return reports, err
}

func TestRollbackDoesNotWaitForProcessesThatCannotReturn(t *testing.T) {
	for name, end := range map[string]func(*testCluster){
		"it has stopped in order": func(w *testCluster) { _ = w.clients["order/green"].Shutdown(w.t.Context()) },
		"a runner has missed it":  func(w *testCluster) { w.hideReports(time.Hour, "order/green") },
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.beginAndRun(manualRampPlan, record.Waiting)
				var runner sync.WaitGroup
				runner.Go(func() { _, _ = w.newRunner().Run(t.Context(), "checkout") })
				end(w)
				<-time.After(2 * time.Minute)
				began := time.Now()
				if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, ""); err != nil {
					t.Fatal(err)
				}
				runner.Wait()
				rec, _ := w.newRunner().Get(t.Context(), "checkout")
				if waited := lastRollbackTime(rec).Sub(began); waited > 5*time.Second || w.formatDeployLog() != "blue v2, green v1, blue v1" {
					t.Errorf("got the deployments %s after %v; want green first, at once", w.formatDeployLog(), waited)
				}
			})
		})
	}
}

func TestReleaseBeginsWithoutAServiceOnlyIfItIsDown(t *testing.T) {
	for name, c := range map[string]struct {
		greenAbsence time.Duration
		restarts     bool
		wantDown     int
	}{
		"both colours reconnect": {16 * time.Second, false, 0},
		"green is dead":          {time.Hour, false, 1},
		"green starts again":     {time.Hour, true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.beginAndRun(quickPlan, record.Completed)
				<-time.After(time.Minute)
				w.hideReports(8*time.Second, "order/blue")
				w.hideReports(c.greenAbsence, "order/green")
				if c.restarts {
					w.startProcess("order", sdk.Green, "v2")
					w.hideReports(5*time.Second, "order/green")
				}
				began := time.Now()
				var log strings.Builder
				rec, err := w.newRunner(WithLogger(slog.New(slog.NewTextHandler(&log, nil)))).Begin(t.Context(), withReleaseName(quickPlan, "r2"))
				if err != nil || len(rec.Facts.Down) != c.wantDown || time.Since(began) > 2*observe.LateReportTime {
					t.Errorf("got %v and %+v after %v; want %d services that are down", err, rec, time.Since(began), c.wantDown)
				}
				if want := `in case they are reconnecting" channel=checkout services="order/blue, order/green"`; strings.Count(log.String(), want) != 1 {
					t.Errorf("got the log\n%swant one line with %s", &log, want)
				}
			})
		})
	}
}

// A command that has not seen an outage may drop a reconnecting process from the roster. The reports then look complete.
func TestRollbackWaitsForTheOldCodeAfterAnOutageWithoutMissingProcesses(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(manualRampPlan, record.Waiting)
		r := w.newRunner()
		if _, err := r.Submit(t.Context(), "checkout", record.Rollback, ""); err != nil {
			t.Fatal(err)
		}
		w.backend.SetError(context.DeadlineExceeded)
		var outage sync.WaitGroup
		defer outage.Wait()
		w.hideReports(25*time.Second, "order/green")
		outage.Go(func() {
			<-time.After(10 * time.Second)
			w.backend.Put(catalog.Roster+"checkout", "")
			w.backend.SetError(nil)
		})
		if _, err := r.Run(t.Context(), "checkout"); err != nil || w.formatDeployLog() != "blue v2, blue v1" {
			t.Errorf("got %v and the deployments %s; want none on green", err, w.formatDeployLog())
		}
	})
}
