package release

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// train is a channel of three services, with a deployer that knows only the versions of each call. Each service has v1.
type train struct {
	*testCluster
	calls []string
	parts map[string]inventory.Inventory // by "SERVICE VERSION"
}

// neverStarts is a version whose process does not come up.
const neverStarts = "broken"

func withTrain(t *testing.T, f func(t *testing.T, w *train)) {
	t.Helper()
	withCluster(t, func(t *testing.T, cluster *testCluster) {
		w := &train{testCluster: cluster}
		w.patch("search", "v1")
		w.setServices("order", "payment", "search")
		f(t, w)
	})
}

func (w *train) setServices(services ...string) {
	w.t.Helper()
	if _, err := w.newStore().Configure(w.t.Context(), "checkout", store.Basics{Services: services}); err != nil {
		w.t.Fatal(err)
	}
	time.Sleep(time.Minute)
}

func versionsPlan(release, versions string) string {
	return strings.Replace(withReleaseName(quickPlan, release), "none", "none, versions: {"+versions+"}", 1) + "verify: {manual: true}\n"
}

// Deploy implements Deployer.
func (w *train) Deploy(_ context.Context, d record.Deployment) error {
	call := d.Color.String()
	for _, service := range slices.Sorted(maps.Keys(d.Versions)) {
		call += " " + service + "=" + d.Versions[service]
		w.restart(service, d.Color, d.Versions[service])
	}
	for _, service := range d.Remove {
		call += " -" + service
		w.restart(service, d.Color, neverStarts)
	}
	w.calls = append(w.calls, call)
	return nil
}

func (w *train) restart(service string, color sdk.Color, version string) {
	key := service + "/" + color.String()
	if old := w.clients[key]; old != nil {
		_ = old.Shutdown(context.Background())
		delete(w.clients, key)
	}
	if version != neverStarts {
		parts := w.parts[service+" "+version]
		w.startProcess(service, color, version)
		w.clients[key].AddPart(inventory.Section, sdk.SectionFunc(func() any { return parts }))
	}
}

// patch restarts a service outside any release.
func (w *train) patch(service, version string) {
	for _, color := range sdk.Colors {
		w.restart(service, color, version)
		time.Sleep(30 * time.Second)
	}
}

func (w *train) apply(text string, status record.Status) *record.Record {
	w.t.Helper()
	if _, err := w.newRunner().Replace(w.t.Context(), text, ""); err != nil {
		w.t.Fatal(err)
	}
	return w.runExpectingStatus(status, WithDeployer(w))
}

func (w *train) submit(in record.Input, status record.Status) *record.Record {
	w.t.Helper()
	if _, err := w.newRunner().Submit(w.t.Context(), "checkout", in, ""); err != nil {
		w.t.Fatal(err)
	}
	return w.runExpectingStatus(status, WithDeployer(w))
}

func (w *train) release(name, versions string) *record.Record {
	w.t.Helper()
	w.apply(versionsPlan(name, versions), record.Waiting)
	defer func() { w.calls = nil }()
	return w.submit(record.Continue, record.Completed)
}

// wantCalls checks the calls of the deployer since the last check.
func (w *train) wantCalls(want ...string) {
	w.t.Helper()
	if !slices.Equal(w.calls, want) {
		w.t.Errorf("got the calls %q, want %q", w.calls, want)
	}
	w.calls = nil
}

func wantServiceTable(t *testing.T, services timeline.Services, want string) {
	t.Helper()
	var rows []string
	for _, s := range services.Rows {
		rows = append(rows, strings.TrimSpace(fmt.Sprintf("%s %s>%s %s", s.Name, s.From, s.To, s.Note)))
	}
	if got := fmt.Sprint(strings.Join(rows, "; "), " ", services.Unchanged); got != want {
		t.Errorf("got the table %q, want %q", got, want)
	}
}

func TestOnlyDifferingVersionsAreDeployed(t *testing.T) {
	for _, batches := range []string{"", ", batches: {}"} {
		withTrain(t, func(t *testing.T, w *train) {
			text := strings.Replace(versionsPlan("r1", "order: 1.10, payment: v1"), "none", "none"+batches, 1)
			wantServiceTable(t, timeline.Of(w.apply(text, record.Waiting), timeline.Input{}).Services, "order v1>1.10 [payment search]")
			w.submit(record.Continue, record.Completed)
			w.submit(record.Rollback, record.GivenUp)
			w.wantCalls("blue order=1.10", "green order=1.10", "green order=v1", "blue order=v1")
		})
	}
}

func TestOneChangedLineRestartsOneService(t *testing.T) {
	for name, tt := range map[string]struct{ versions, table, blue, green string }{
		"hotfix":     {"order: v2, payment: v3", "payment v1>v3 instead of v2; order v1>v2 [search]", "payment=v3", "order=v2 payment=v3"},
		"leaves":     {"order: v2", "payment v1>v1 leaves the release, so its old code replaces v2; order v1>v2 [search]", "payment=v1", "order=v2"},
		"joins":      {"order: v2, payment: v2, search: v2", "order v1>v2; payment v1>v2; search v1>v2 []", "search=v2", "order=v2 payment=v2 search=v2"},
		"new member": {"order: v2, payment: v2, coupon: v2", "coupon v1>v2 joins the channel; order v1>v2; payment v1>v2 [search]", "coupon=v2", "coupon=v2 order=v2 payment=v2"},
	} {
		t.Run(name, func(t *testing.T) {
			withTrain(t, func(t *testing.T, w *train) {
				w.patch("coupon", "v1")
				before := w.formatVersions()
				w.apply(versionsPlan("r1", "order: v2, payment: v2"), record.Waiting)
				w.writeHeartbeat()
				w.calls = nil
				table, err := w.newRunner().PreviewServices(t.Context(), versionsPlan("r1", tt.versions), "")
				if err != nil {
					t.Fatal(err)
				}
				wantServiceTable(t, table, tt.table)
				w.apply(versionsPlan("r1", tt.versions), record.Waiting) // it needs a new acceptance
				w.submit(record.Continue, record.Completed)
				w.wantCalls("blue "+tt.blue, "green "+tt.green)
				if w.submit(record.Rollback, record.GivenUp); w.formatVersions() != before {
					t.Errorf("after the rollback: got %s, want %s", w.formatVersions(), before)
				}
			})
		})
	}
}

func TestServiceLeavesAfterTheAcceptance(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) {
		w.apply(versionsPlan("r1", "order: v2, payment: v2")+"balance: {steps: [25], manual: true}\n", record.Waiting)
		w.submit(record.Continue, record.Waiting)
		w.calls = nil
		w.apply(versionsPlan("r1", "order: v3, payment: v2"), record.Waiting)
		w.apply(versionsPlan("r1", "order: v3"), record.Waiting)
		w.submit(record.Continue, record.Completed)
		w.wantCalls("green order=v3", "green payment=v1", "blue order=v3 payment=v1")
	})
}

func TestServiceThatDoesNotStartIsNamedAndLeftBehind(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) {
		if _, err := w.newRunner().Begin(t.Context(), versionsPlan("r1", "order: v2, payment: "+neverStarts)); err != nil {
			t.Fatal(err)
		}
		var toldAt, advisedAt time.Time
		rec := w.runExpectingStatus(record.Failed, WithDeployer(w), WithEventObserver(func(e timeline.Event) {
			if strings.HasSuffix(e.String(), "not started on blue yet: payment") {
				toldAt = e.At
			} else if strings.Contains(e.String(), "not started on blue yet: payment; to continue without payment") {
				advisedAt = e.At
			}
		}))
		began := rec.Log[len(rec.Log)-2].At
		if after := toldAt.Sub(began); toldAt.IsZero() || after > 31*time.Second {
			t.Errorf("payment was named %s after the deployment began", after)
		}
		if after := advisedAt.Sub(began); after < 2*time.Minute || after > 2*time.Minute+31*time.Second {
			t.Errorf("got the advice %s after the deployment began, want it when payment is overdue", after)
		}
		w.apply(versionsPlan("r1", "order: v2"), record.Waiting)
		w.wantCalls("blue order=v2 payment=broken", "blue payment=v1")
	})
}

// A tool may keep the old processes while it tries to start new ones. Only another call ends that.
func TestUnfinishedRequestIsCancelled(t *testing.T) {
	for name, next := range map[string]func(*train){
		"rollback": func(w *train) { w.submit(record.Rollback, record.GivenUp) },
		"leaves":   func(w *train) { w.apply(versionsPlan("r1", ""), record.Waiting) },
	} {
		t.Run(name, func(t *testing.T) {
			withTrain(t, func(t *testing.T, w *train) {
				_, _ = w.newRunner().Begin(t.Context(), versionsPlan("r1", "order: v2"))
				w.runExpectingStatus(record.Failed, WithDeployer(deployFunc(func(record.Deployment) error { return nil })))
				next(w)
				w.wantCalls("blue order=v1")
			})
		})
	}
}

func TestUnchangedServiceBelongsToItsTeam(t *testing.T) {
	for _, line := range []string{"", ", search: v1"} {
		withTrain(t, func(t *testing.T, w *train) {
			w.apply(versionsPlan("r1", "order: v2"+line), record.Waiting)
			w.patch("search", "p1")
			w.apply(versionsPlan("r1", "order: v3"+line), record.Waiting)
			w.restart("search", sdk.Green, "p2") // the release ends in the middle of a rolling restart
			rec := w.submit(record.Continue, record.Completed)
			if rows := timeline.Of(rec, timeline.Input{}).Services.Rows; len(rows) != 2 || rows[1].To != "p2" || rows[1].Note.String() != "changed outside the release" {
				t.Errorf("got %+v, want a note on search", rows)
			}
			w.submit(record.Rollback, record.GivenUp)
			w.wantCalls("blue order=v2", "blue order=v3", "green order=v3", "green order=v1", "blue order=v1")
		})
	}
}

func TestListedVersionReachesBothColors(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) {
		w.restart("search", sdk.Green, "v2")
		time.Sleep(time.Minute)
		w.apply(versionsPlan("r1", "search: v2"), record.Waiting)
		w.submit(record.Continue, record.Completed)
		w.wantCalls("blue search=v2")
		if _, err := w.newRunner().Begin(t.Context(), versionsPlan("r2", "search: v2")); !errors.Is(err, ErrUnchanged) {
			t.Errorf("got %v, want %v", err, ErrUnchanged)
		}
	})
}

func TestBadListIsRefusedBeforeTheAbort(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) {
		w.patch("search", "")
		w.patch("mail", "v1")
		_, _ = w.newStore().Create(t.Context(), "other", []string{"mail"})
		waiting := w.apply(versionsPlan("r1", "order: v2"), record.Waiting)
		for versions, want := range map[string]string{
			"ordre: v2":   "service ordre is not in channel checkout",
			"gateway: v2": "has no blue or green process",
			"search: v2":  "service search reports no version",
			"mail: v2":    "service mail belongs to channel other",
		} {
			_, err := w.newRunner().Replace(t.Context(), versionsPlan("r1", versions), "")
			wantIllegalInputError(t, err, want)
		}
		if rec, _ := w.newRunner().Get(t.Context(), "checkout"); rec.Revision != waiting.Revision {
			t.Errorf("the release has changed: %+v", rec.State)
		}
	})
}

func TestVersionsWithAddedAndRemovedServices(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) {
		w.apply(versionsPlan("r1", "points: v5")+"add: [points]\nremove: [search]\n", record.Waiting)
		const want = `versions: {search: "v1"} in deploy, and add: [search], and remove: [points]`
		if got := w.submit(record.Continue, record.Completed).WayBack(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		w.submit(record.Rollback, record.GivenUp)
		w.wantCalls("blue points=v5 -search", "green points=v5 -search", "green search=v1 -points", "blue search=v1 -points")
	})
}

func TestRestartOfAnUnchangedServiceFailsNoHold(t *testing.T) {
	for service, want := range map[string]record.Status{"search": record.Waiting, "order": record.Failed} {
		withTrain(t, func(t *testing.T, w *train) {
			_, _ = w.newRunner().Begin(t.Context(), versionsPlan("r1", "order: v2")+"ramp: {steps: [50], hold: 2m}\n")
			w.runExpectingStatus(record.Holding, WithDeployer(w))
			var restart sync.WaitGroup
			defer restart.Wait()
			restart.Go(func() {
				w.restart(service, sdk.Green, neverStarts)
				time.Sleep(90 * time.Second)
				w.restart(service, sdk.Green, "v1")
			})
			w.runExpectingStatus(want, WithDeployer(w))
		})
	}
}

func TestNewCodeThatNeedsALeavingServiceIsNamed(t *testing.T) {
	for _, tt := range []struct {
		reference string
		status    record.Status
		want      string
	}{
		{"shop.Refunds", record.Failed, "removed interface shop.Refunds: only the replaced release had it, and the new code of order refers to it"},
		{"shop.Payments", record.Waiting, "removed method shop.Payments.Split (only the replaced release had it; order may call it)"},
	} {
		withTrain(t, func(t *testing.T, w *train) {
			w.parts = map[string]inventory.Inventory{
				"payment v1": {Interfaces: map[string][]string{"shop.Payments": {"Pay"}}},
				"payment v2": {Interfaces: map[string][]string{"shop.Payments": {"Pay", "Split"}, "shop.Refunds": {"Refund"}}},
				"order v2":   {References: []string{tt.reference}},
			}
			w.patch("payment", "v1")
			w.apply(versionsPlan("r1", "order: v2, payment: v2"), record.Waiting)
			if got := w.apply(versionsPlan("r1", "order: v2"), tt.status).Facts.Differences; len(got) != 1 || !strings.Contains(got[0].String(), tt.want) {
				t.Errorf("got %v, want %q", got, tt.want)
			}
		})
	}
}

func TestDeadServiceIsMendedOnlyByAnotherVersion(t *testing.T) {
	for version, isMended := range map[string]bool{"v1": false, "v2": true} {
		withTrain(t, func(t *testing.T, w *train) {
			w.release("r1", "order: v2")
			w.patch("search", neverStarts)
			rec, err := w.newRunner().Begin(t.Context(), versionsPlan("r2", "order: v3, search: "+version))
			if err != nil || rec.Code.Blue.IsRejected != isMended {
				t.Fatalf("search %s: got %v, %+v", version, err, rec)
			}
			w.runExpectingStatus(record.Waiting, WithDeployer(w))
			w.wantCalls(map[bool]string{false: "blue order=v3", true: "blue order=v3 search=v2"}[isMended])
		})
	}
}

func TestSlowDeploymentBlamesNoServiceAndIsRemembered(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) {
		const slow = 3 * 90 * time.Second
		if _, err := w.newRunner().Begin(t.Context(), versionsPlan("r1", "order: v2, payment: v2, search: v2")); err != nil {
			t.Fatal(err)
		}
		var log strings.Builder
		first := w.runExpectingStatus(record.Waiting, WithEventObserver(func(e timeline.Event) { fmt.Fprintln(&log, e) }), WithDeployer(deployFunc(func(d record.Deployment) error {
			for _, service := range []string{"search", "payment", "order"} {
				time.Sleep(slow / 3)
				w.restart(service, d.Color, d.Versions[service])
			}
			return nil
		})))
		if got := log.String(); !strings.Contains(got, "not started on blue yet: order\n") || strings.Contains(got, "to continue without") {
			t.Errorf("got\n%s\nwant the late services, and no advice to drop one", got)
		}
		next, err := w.newRunner().Replace(t.Context(), versionsPlan("r1", "order: v3"), "")
		if err != nil {
			t.Fatal(err)
		}
		assumes := timeline.Of(next, timeline.Input{Now: time.Now().Add(time.Minute)}).Assumes.String()
		if took := first.DeploymentTime(); took < slow || next.DeploymentTime() != took || !strings.HasSuffix(assumes, "as in the last release") {
			t.Errorf("got %s, then %s and %q, want at least %s in both releases", took, next.DeploymentTime(), assumes, slow)
		}
	})
}
