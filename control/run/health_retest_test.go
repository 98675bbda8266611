package run

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const retestPlan = healthPlan + "ramp: {steps: [50], hold: 1m}\nverify: {hold: 3m}\n"

// shareAtGateway returns the share that the requests follow. The caller holds w.mu.
func (w *testCluster) shareAtGateway() sdk.PerColor[int] {
	return w.clients["gateway/"+sdk.Neutral.String()].Rules().Channel("checkout").Share
}

func TestRetestTellsOutageFromBadCode(t *testing.T) {
	for want, failingVersions := range map[Status]string{Completed: "v1 v2", Aborted: "v2"} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			hasBegun, wasRetested := false, false
			w.startShopTraffic(func(version string, r *rand.Rand) bool {
				hasBegun, wasRetested = hasBegun || w.shareAtGateway().Green == 0, wasRetested || w.shareAtGateway().Green == 15
				return hasBegun && strings.Contains(failingVersions, version) && r.Float64() < 0.4
			})
			rec, _ := runUntilStatus(t, w, retestPlan, Aborted)
			w.mu.Lock()
			defer w.mu.Unlock()
			if rec.State.Status != want || !wasRetested {
				t.Errorf("%s fail: got %+v, retested: %v; want %s after a retest", failingVersions, rec.State, wasRetested, want)
			}
		})
	}
}

func TestMissingProcessBlocksTheDrainButNoRetest(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		lost := w.clients["order/green"].Identity().Boot
		w.startProcess("order", sdk.Green, "v1")
		hasBegun, wasRetested := false, false
		w.startShopTraffic(func(_ string, r *rand.Rand) bool {
			if w.shareAtGateway().Green == 0 {
				hasBegun = true
				w.backend.crashedBoots.Store(lost, true)
			}
			wasRetested = wasRetested || w.shareAtGateway().Green == 15
			return hasBegun && r.Float64() < 0.4
		})
		rec, _ := runUntilStatus(t, w, retestPlan, Failed)
		w.mu.Lock()
		defer w.mu.Unlock()
		if !wasRetested || !strings.Contains(rec.State.Why, "["+lost+"] missing") {
			t.Errorf("got %+v, retested: %v; want a retest, and then a failure that names %s", rec.State, wasRetested, lost)
		}
	})
}

func TestOperatorDecidesOnFailuresThatOnlyFullLoadShows(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(_ string, r *rand.Rand) bool { return w.shareAtGateway().Green == 0 && r.Float64() < 0.4 })
		rec, _ := runUntilStatus(t, w, retestPlan, Waiting)
		if last := rec.Log[len(rec.Log)-1]; !rec.State.IsAsking || !strings.Contains(rec.State.Why, "whenever it has all requests: ") || last.HealthState != gate.Undecided {
			t.Fatalf("got %+v after %+v, want a question", rec.State, last)
		}
		if _, err := w.newRunner().Submit(t.Context(), "checkout", Continue, ""); err != nil {
			t.Fatal(err)
		}
		if rec, _ = runUntilStatus(t, w, retestPlan, Aborted); rec.State.Status != Completed {
			t.Errorf("after promote: got %+v, want completed", rec.State)
		}
	})
}

func TestShareDoesNotRiseWhileNewCodeLooksWorse(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		highest, lastFailure := 0.0, time.Time{}
		w.startShopTraffic(func(version string, _ *rand.Rand) bool {
			if version != "v2" || time.Since(lastFailure) < time.Second {
				return false
			}
			highest, lastFailure = max(highest, gate.Part(w.shareAtGateway(), sdk.Blue)), time.Now()
			return true
		})
		rec, _ := runUntilStatus(t, w, healthPlan+"ramp: {steps: [10, 50], hold: 14s}\ngates: [{name: split, split: {off: true}}]\n", Aborted)
		w.mu.Lock()
		defer w.mu.Unlock()
		if rec.State.Status != Aborted || highest != 0.1 {
			t.Errorf("got %+v at a share of %g, want an abort at 0.1", rec.State, highest)
		}
	})
}
