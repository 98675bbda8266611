package release

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const retestPlan = healthPlan + "ramp: {steps: [50], hold: 1m}\nverify: {hold: 3m}\n"

// shareAtGateway returns the share that the requests follow. The caller holds w.mu.
func (w *testCluster) shareAtGateway() sdk.PerColor[int] {
	return w.clients["gateway/"+sdk.Neutral.String()].Rules().Channel("checkout").Share
}

// asVersion040 begins a release, and removes the fields from its record that version 0.4.0 does not write.
func (w *testCluster) asVersion040(text string) {
	w.t.Helper()
	rec, err := w.newRunner().Begin(w.t.Context(), text)
	if err != nil {
		w.t.Fatal(err)
	}
	w.backend.Put(catalog.Release+"checkout", strings.ReplaceAll(rec.StoredText(), "mayWitness:", "ignored:"))
}

// failAtFullLoad lets 40 % of the requests of some versions fail, from the time at which blue first has all of them.
func (w *testCluster) failAtFullLoad(versions string, duration time.Duration) {
	var began time.Time
	w.startShopTraffic(func(version string, r *rand.Rand) bool {
		if began.IsZero() && w.shareAtGateway().Green == 0 {
			began = time.Now()
		}
		return !began.IsZero() && time.Since(began) < duration && strings.Contains(versions, version) && r.Float64() < 0.4
	})
}

func TestExperimentTellsOutageFromBadCode(t *testing.T) {
	tier.Slow(t)
	for name, tt := range map[string]struct {
		failing  string
		duration time.Duration
		is040    bool
		want     record.Status
		shifts   string
	}{
		"bad code":               {"v2", time.Hour, false, record.Aborted, `green 15%$`},
		"short outage":           {"v1 v2", 2 * time.Minute, false, record.Completed, `green 15%, green 50%, blue 100%`},
		"long outage":            {"v1 v2", time.Hour, false, record.Waiting, `green 15%, green 50%$`},
		"begun by version 0.4.0": {"v1 v2", time.Hour, true, record.Waiting, `green 15%, green 50%$`},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.failAtFullLoad(tt.failing, tt.duration)
				if tt.is040 {
					w.asVersion040(retestPlan)
				}
				rec, _ := runUntilStatus(t, w, retestPlan, tt.want)
				if rec.State.Status != tt.want {
					t.Fatalf("got %+v, want %s", rec.State, tt.want)
				}
				wantText(t, shiftsOf(rec), tt.shifts)
				if tt.want == record.Waiting {
					wantText(t, rec.State.Why, `needs a decision: both colours suffer, so the cause is outside the release: .*; promote accepts the harm$`)
					w.submitAndRun(record.Continue, record.Completed)
				}
			})
		})
	}
}

func TestMissingProcessBlocksTheDrainButNoRetest(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		lost := w.clients["order/green"].Identity().Boot
		w.startProcess("order", sdk.Green, "v1")
		began, wasRetested := time.Time{}, false
		w.startShopTraffic(func(_ string, r *rand.Rand) bool {
			if w.shareAtGateway().Green == 0 && began.IsZero() {
				began = time.Now()
				w.backend.crashedBoots.Store(lost, true)
			}
			wasRetested = wasRetested || w.shareAtGateway().Green == 15
			return !began.IsZero() && time.Since(began) < 2*time.Minute && r.Float64() < 0.4
		})
		rec, _ := runUntilStatus(t, w, retestPlan, record.Failed)
		w.mu.Lock()
		defer w.mu.Unlock()
		if !wasRetested || !strings.Contains(rec.State.Why, "["+lost+"] missing") {
			t.Errorf("got %+v, retested: %v; want a retest, and then a failure that names %s", rec.State, wasRetested, lost)
		}
	})
}

func TestFailuresThatReturnWithTheFullLoadAbort(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(_ string, r *rand.Rand) bool { return w.shareAtGateway().Green == 0 && r.Float64() < 0.4 })
		rec, _ := runUntilStatus(t, w, retestPlan, record.Aborted)
		wantText(t, rec.State.Why, `^the new code suffers whenever it has all requests, and the old code has carried this load: `)
		wantText(t, shiftsOf(rec), `green 100%(, green 15%(, green 50%)?, blue 100%){2}$`)
	})
}

func TestShareDoesNotRiseWhileNewCodeLooksWorse(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		highest, lastFailure := 0.0, time.Time{}
		w.startShopTraffic(func(version string, _ *rand.Rand) bool {
			if version != "v2" || time.Since(lastFailure) < time.Second {
				return false
			}
			highest, lastFailure = max(highest, verdict.Part(w.shareAtGateway(), sdk.Blue)), time.Now()
			return true
		})
		rec, _ := runUntilStatus(t, w, healthPlan+"ramp: {steps: [10, 50], hold: 14s}\ngates: [{name: split, split: {off: true}}]\n", record.Aborted)
		w.mu.Lock()
		defer w.mu.Unlock()
		if rec.State.Status != record.Aborted || highest != 0.1 {
			t.Errorf("got %+v at a share of %g, want an abort at 0.1", rec.State, highest)
		}
	})
}
