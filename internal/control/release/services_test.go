package release

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// serviceChangesPlan has the default gates, and one that waits for the processes of each service.
const serviceChangesPlan = quickPlan + "add: [points]\nremove: [payment]\nverify: {manual: true}\ngates: [{name: warm, warmUp: {uptime: 5s}}]\n"

func (w *testCluster) wantServices(want ...string) {
	w.t.Helper()
	doc, err := w.newStore().Document(w.t.Context(), "checkout")
	ix, _ := w.newStore().Index(w.t.Context())
	if err != nil || !slices.Equal(slices.Sorted(slices.Values(doc.Services)), want) || len(ix.Owners) > 0 {
		w.t.Errorf("got %v, services %q, claims %v; want %q without claims", err, doc.Services, ix.Owners, want)
	}
}

func TestReleaseAddsAndRemovesChannelServices(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		rec := w.beginAndRun(serviceChangesPlan, record.Waiting)
		if got := fmt.Sprint(rec.Facts.Differences, rec.Facts.Before, rec.Facts.After); got != "[payment: removed service payment points: added service points] map[order:v1 payment:v1] map[order:v2 points:v2]" {
			t.Errorf("got %s", got)
		}
		w.submitAndRun(record.Abort, record.Aborted)
		w.submitAndRun(record.GiveUp, record.GivenUp)
		w.wantServices("order", "payment")

		w.beginAndRun(withReleaseName(serviceChangesPlan, "r2"), record.Waiting)
		w.submitAndRun(record.Continue, record.Completed)
		w.wantServices("order", "points")

		w.submitAndRun(record.Rollback, record.GivenUp)
		if w.wantServices("order", "payment"); w.formatVersions() != allOldVersions {
			t.Errorf("running %s", w.formatVersions())
		}
	})
}

func TestDeploymentMustStartAndStopServices(t *testing.T) {
	for want, forget := range map[string]func(*record.Deployment){
		"the deployed version does not have this service; stop the process": func(d *record.Deployment) { d.Remove = nil },
		"points/blue short 0 of 1 processes":                                func(d *record.Deployment) { d.Services = []string{"order"} },
	} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			if _, err := w.newRunner().Begin(t.Context(), serviceChangesPlan); err != nil {
				t.Fatal(err)
			}
			rec := w.runExpectingStatus(record.Failed, WithDeployer(deployFunc(func(d record.Deployment) error { forget(&d); return w.Deploy(t.Context(), d) })))
			if !strings.Contains(rec.State.Why, want) {
				t.Errorf("failed because %s, want %q", rec.State.Why, want)
			}
		})
	}
}

func TestHotfixMustListAddedAndRemovedServices(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(serviceChangesPlan, record.Waiting)
		w.submitAndRun(record.Abort, record.Aborted)
		if _, err := w.newRunner().Replace(t.Context(), withReleaseName(quickPlan, "hotfix"), ""); !strings.Contains(fmt.Sprint(err), "list points in add or in remove") {
			t.Errorf("got %v", err)
		}
		if _, err := w.newRunner().Replace(t.Context(), withReleaseName(quickPlan, "hotfix")+"add: [bonus]\nremove: [points, payment]\n", ""); err != nil {
			t.Fatal(err)
		}
		w.runExpectingStatus(record.Completed)
		w.wantServices("bonus", "order")
	})
}

func TestRefusedReleaseIsNotStored(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		if _, err := w.newStore().Create(t.Context(), "billing", []string{"payment"}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.newRunner().Begin(t.Context(), strings.Replace(quickPlan, "checkout", "billing", 1)); err != nil {
			t.Fatal(err)
		}
		_, err := w.newRunner().Begin(t.Context(), quickPlan) // before any process runs the other release
		if rule, ok := errors.AsType[*transition.RuleError](err); !ok || !strings.Contains(rule.Error(), "payment is claimed by channel billing") {
			t.Errorf("got %v", err)
		}
		for text, want := range map[string]string{
			quickPlan + "remove: [stock]\n":          "remove: stock is not in the channel (order, payment)",
			quickPlan + "remove: [order, payment]\n": "no service left",
			quickPlan + "add: [a]\nremove: [a]\n":    "a is already listed in add",
		} {
			if _, err := w.newRunner().Begin(t.Context(), text); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		if _, err := w.newRunner().Get(t.Context(), "checkout"); !errors.Is(err, record.ErrNoRelease) {
			t.Errorf("got %v, want %v", err, record.ErrNoRelease)
		}
	})
}

func TestUnknownServicesAreReportedInFixedOrder(t *testing.T) {
	p := &plan.Plan{Channel: "checkout", Remove: []string{"a"}, Deploy: plan.Deploy{Services: []string{"b"}}}
	for range 100 {
		if err := checkServices(p, &sdk.Channel{Services: []string{"order"}}); err == nil || !strings.Contains(err.Error(), "deploy.services: b") {
			t.Fatalf("got %v, want the error for deploy.services", err)
		}
	}
}
