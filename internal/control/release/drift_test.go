package release

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestRollbackIsRefusedAfterLaterChanges(t *testing.T) {
	for name, tt := range map[string]struct {
		change        func(*train)
		words, forced string
	}{
		"restarted": {func(w *train) { w.patch("order", "v4") }, `order went from "v1" to "v2", and now runs "v4"`, "order=v1 payment=v1"},
		"moved":     {func(w *train) { w.setServices("payment", "search") }, "order has left the channel", "payment=v1"},
	} {
		t.Run(name, func(t *testing.T) {
			withTrain(t, func(t *testing.T, w *train) {
				w.release("r1", "order: v2, payment: v2")
				tt.change(w)
				_, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "")
				for _, words := range []string{tt.words, `versions: {order: "v1", payment: "v1"}`, "--force"} {
					wantIllegalInputError(t, err, words)
				}
				forced := NewRunner(w.newStore().With(store.WithForce(true)), WithDeployer(w))
				if p, err := forced.PreviewRollback(t.Context(), "checkout"); err != nil || !strings.Contains(fmt.Sprint(p.Warnings), tt.words) {
					t.Errorf("got %v, %+v, want a warning", err, p)
				}
				_, _ = forced.Submit(t.Context(), "checkout", record.Rollback, "")
				w.runExpectingStatus(record.GivenUp, WithDeployer(w))
				w.wantCalls("green "+tt.forced, "blue "+tt.forced)
			})
		})
	}
}

func TestRollbackIsRefusedAfterNacosHasLostRules(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) {
		w.release("r1", "order: v2")
		dump := map[string]string{}
		for _, id := range []string{catalog.Release + "checkout", sdk.ChannelDataID("checkout"), catalog.Index} {
			dump[id], _ = w.newStore().Load(t.Context(), id)
		}
		w.release("r2", "payment: v2")
		for id, text := range dump {
			_ = w.newStore().Edit(t.Context(), id, func(string) (string, error) { return text, nil })
		}
		_, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "")
		wantIllegalInputError(t, err, "a revision that Nacos has lost")
	})
}

func TestRollbackDuringAReleaseIgnoresLaterChanges(t *testing.T) {
	withTrain(t, func(_ *testing.T, w *train) {
		w.apply(versionsPlan("r1", "order: v2"), record.Waiting)
		w.restart("order", sdk.Blue, "v4")
		w.patch("search", "p1")
		w.submit(record.Rollback, record.GivenUp)
		w.wantCalls("blue order=v2", "blue order=v1")
	})
}

func TestRollbackNamesAVersionThatWasTakenBack(t *testing.T) {
	withTrain(t, func(t *testing.T, w *train) {
		for _, step := range [][3]string{
			{"r1", "order: v2, payment: v2", "[]"},
			{"back", "order: v1", "[the rollback installs order v2, which release back has taken back]"},
			{"again", "order: v2", "[]"},
			{"next", "order: v3", "[]"},
		} {
			w.release(step[0], step[1])
			if p, err := w.newRunner().PreviewRollback(t.Context(), "checkout"); err != nil || fmt.Sprint(p.Warnings) != step[2] {
				t.Errorf("after %s: got %v, %+v, want the warnings %s", step[0], err, p, step[2])
			}
		}
	})
}

func TestRollbackLeavesALaterMemberAlone(t *testing.T) {
	withTrain(t, func(_ *testing.T, w *train) {
		w.setServices("order")
		w.beginAndRun(quickPlan, record.Completed)
		w.setServices("order", "search")
		search := w.clients["search/blue"]
		if w.submitAndRun(record.Rollback, record.GivenUp); w.clients["search/blue"] != search {
			w.t.Error("the rollback has restarted search")
		}
	})
}

func TestRollbackRestoresARunningServiceThatWasAdded(t *testing.T) {
	withTrain(t, func(_ *testing.T, w *train) {
		w.setServices("order")
		w.beginAndRun(quickPlan+"add: [search]\n", record.Completed)
		w.submit(record.Rollback, record.GivenUp)
		w.wantCalls("green order=v1 search=v1", "blue order=v1 search=v1")
	})
}

func TestRollbackNeedsNoRestartOfAnOlderProcess(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		onlyOrder := WithDeployer(deployFunc(func(d record.Deployment) error {
			d.Services = []string{"order"}
			return w.Deploy(t.Context(), d)
		}))
		_, _ = w.newRunner().Begin(t.Context(), quickPlan)
		w.runExpectingStatus(record.Failed, onlyOrder)
		time.Sleep(time.Hour)
		_, _ = w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "")
		if w.runExpectingStatus(record.GivenUp, onlyOrder); w.formatVersions() != allOldVersions {
			t.Errorf("running %s", w.formatVersions())
		}
	})
}
