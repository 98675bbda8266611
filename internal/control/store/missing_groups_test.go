package store

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const missingGroupText = "broker broker-b lacks consumer groups of order, so it cannot deliver their messages: stock__blue (no right)"

func (w *testCluster) reportMissingGroup() {
	for _, boot := range []string{"order-blue-1", "order-green-2"} {
		w.Clients[boot].AddPart(inventory.GroupStateSection, sdk.SectionFunc(func() any {
			return inventory.GroupState{Group: "stock", Missing: []inventory.MissingGroup{{Group: "stock__blue", Broker: "broker-b", Reason: "no right"}}}
		}))
		w.Clients[boot].Recheck()
	}
	time.Sleep(time.Minute)
}

func expectMissingGroup(t *testing.T, err error) {
	t.Helper()
	if _, isRefused := errors.AsType[*transition.RuleError](err); !isRefused || !strings.Contains(err.Error(), missingGroupText) {
		t.Errorf("got %v, want a refusal with %q", err, missingGroupText)
	}
}

func TestMissingGroupRefusesARelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		w.reportMissingGroup()
		expectMissingGroup(t, w.store.Reserve(w.ctx, "checkout"))
		_, err := w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
		expectMissingGroup(t, err)
		if findings, err := w.store.Lint(w.ctx); err != nil || strings.Count(fmt.Sprint(findings), missingGroupText) != 1 {
			t.Errorf("got %v, %v; want one finding for the group", findings, err)
		}
	})
}

func TestMissingGroupRefusesADrainExceptForTheOldCode(t *testing.T) {
	for _, course := range []Course{{Back: true}, {RestoresOldCode: true}} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.startRelease()
			w.reportMissingGroup()
			_, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
			expectMissingGroup(t, err)
			course.IsWaived = func(string, sdk.Color) bool { return false }
			if _, err := w.store.With(WithCourse(course)).Close(w.ctx, "checkout", sdk.Blue); err != nil || !w.hasEvent(missingGroupText) {
				t.Errorf("got %v, want only a warning in\n%s", err, w.eventLog())
			}
		})
	}
}
