package release

import (
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// acceptancePlan waits for an operator while the new code has all requests. It does not deploy the service search.
const acceptancePlan = `
apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {command: none, services: [order, payment]}
ramp: {steps: [50], hold: 30s}
verify: {manual: true}
notify: [{url: 'http://127.0.0.1:1/chat', format: slack, events: [needs-person]}]
`

const (
	wayBackProblem = "the way back to the old code has a problem"
	failedMove     = "the runner could not move the traffic"
)

// awaitAcceptance adds the quiet service search, and runs the release up to its wait. The result breaks the new code.
func (w *testCluster) awaitAcceptance(policy sdk.WhenEmpty) (isBroken *atomic.Bool) {
	w.t.Helper()
	w.startProcess("search", sdk.Blue, "v1")
	w.startProcess("search", sdk.Green, "v1")
	if _, err := w.newStore().Configure(w.t.Context(), "checkout", store.Basics{Services: []string{"order", "payment", "search"}, WhenEmpty: policy}); err != nil {
		w.t.Fatal(err)
	}
	isBroken = new(atomic.Bool)
	w.startShopTraffic(func(version string, _ *rand.Rand) bool { return version == "v2" && isBroken.Load() })
	runUntilStatus(w.t, w, acceptancePlan, record.Waiting)
	return isBroken
}

func (w *testCluster) stopGreenSearch() { sdktest.Shutdown(w.t, w.clients["search/green"]) }

func (w *testCluster) startGreenSearch() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.startProcess("search", sdk.Green, "v1")
}

func TestUsersLeaveFailingCodeDespiteAnotherService(t *testing.T) {
	tier.Slow(t)
	patch := func(w *testCluster) {
		w.restartWithVersion("search", sdk.Blue, "v1.1")
		w.restartWithVersion("search", sdk.Green, "v1.1")
	}
	addWrongVersion := func(w *testCluster) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.startProcess("order", sdk.Green, "v1.1")
	}
	crash := func(w *testCluster) { w.backend.crashedBoots.Store(w.clients["search/green"].Identity().Boot, true) }
	for name, tt := range map[string]struct {
		policy   sdk.WhenEmpty
		event    func(*testCluster)
		want     record.Status
		rules    string
		problems int // an unchanged service may have any version
	}{
		"patched":                  {sdk.UseOther, patch, record.Aborted, ` 0:\d+ out:full$`, 0},
		"patched, when empty fail": {sdk.Fail, patch, record.Aborted, ` 0:\d+ out:full$`, 0},
		"wrong version":            {sdk.Fail, addWrongVersion, record.Aborted, ` 0:\d+ out:full$`, 1},
		"stopped":                  {sdk.UseOther, (*testCluster).stopGreenSearch, record.Aborting, ` 0:\d+ registered:full$`, 1},
		"crashed":                  {sdk.UseOther, crash, record.Aborting, ` 0:\d+ registered:full$`, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				chat := newFakeChat(t)
				isBroken := w.awaitAcceptance(tt.policy)
				rec := w.runForDuration(3*time.Minute, func() {
					tt.event(w)
					<-time.After(time.Minute)
					chat.wantCounts(t, map[string]int{wayBackProblem: tt.problems})
					isBroken.Store(true)
					<-time.After(40 * time.Second)
					wantText(t, w.formatPublishedStates(), ` 0:\d+ \w+:full$`)
				})
				wantText(t, w.formatPublishedStates(), tt.rules)
				chat.wantCounts(t, map[string]int{wayBackProblem: tt.problems, failedMove: 0})
				if rec.State.Status != tt.want {
					t.Errorf("got %+v, want %s", rec.State, tt.want)
				}
			})
		})
	}
}

func TestAbortOfAnOperatorBypassesAnUnchangedService(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		newFakeChat(t)
		w.awaitAcceptance(sdk.UseOther)
		w.stopGreenSearch()
		if _, err := w.newRunner().Abort(t.Context(), "checkout", ""); err == nil || !strings.Contains(err.Error(), "blue has lost its share") {
			t.Errorf("got %v, want an abort that waits for search", err)
		}
		wantText(t, w.formatPublishedStates(), ` 0:\d+ registered:full$`)
		w.startGreenSearch()
		if rec := w.runForDuration(time.Minute, func() {}); rec.State.Status != record.Aborted {
			t.Errorf("got %+v after the return of search, want aborted", rec.State)
		}
	})
}

func TestRollbackBypassesAnUnchangedService(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		newFakeChat(t)
		w.awaitAcceptance(sdk.UseOther)
		w.stopGreenSearch()
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, ""); err != nil {
			t.Fatal(err)
		}
		rec := w.runForDuration(8*time.Minute, func() {
			for _, wait := range []time.Duration{10 * time.Second, 3 * time.Minute} {
				<-time.After(wait)
				wantText(t, w.formatPublishedStates(), ` 0:\d+ registered:full$`)
			}
			w.startGreenSearch()
		})
		if rec.State.Status != record.GivenUp {
			t.Errorf("got %+v after the return of search, want a complete rollback", rec.State)
		}
	})
}

func TestZeroBypassesOnlyAnUnchangedService(t *testing.T) {
	for _, tt := range []struct {
		policy    sdk.WhenEmpty
		stopped   string
		isRefused bool
	}{{sdk.UseOther, "search/green", false}, {sdk.UseOther, "payment/green", true}, {sdk.Fail, "search/green", true}} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			newFakeChat(t)
			w.awaitAcceptance(tt.policy)
			sdktest.Shutdown(t, w.clients[tt.stopped])
			doc, err := w.newStore().Zero(t.Context(), "checkout", sdk.Blue, "an alert")
			if (err != nil) != tt.isRefused || (doc.Share.Blue > 0) != tt.isRefused {
				t.Errorf("%+v: got the share %v and the error %v", tt, doc.Share, err)
			}
		})
	}
}

func TestMoveThatWouldFailCallsIsToldAndRepeated(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		chat := newFakeChat(t)
		isBroken := w.awaitAcceptance(sdk.Fail)
		w.stopGreenSearch()
		rec := w.runForDuration(6*time.Minute, func() {
			isBroken.Store(true)
			<-time.After(45 * time.Second)
			chat.wantCounts(t, map[string]int{failedMove: 1})
			<-time.After(4 * time.Minute)
			wantText(t, w.formatPublishedStates(), ` 1:0 full:full$`)
			w.startGreenSearch()
		})
		chat.wantCounts(t, map[string]int{failedMove: 1})
		wantText(t, shiftsOf(rec), `green 100%, green 15%$`)
		if rec.State.Status != record.Aborted {
			t.Errorf("got %+v after the return of search, want aborted", rec.State)
		}
	})
}
