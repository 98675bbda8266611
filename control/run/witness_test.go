package run

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// failAfterSecondDeployment lets half of the requests of some versions fail, from the time at which green has the new code.
func (w *testCluster) failAfterSecondDeployment(versions string, duration time.Duration) {
	var began time.Time
	w.startShopTraffic(func(version string, r *rand.Rand) bool {
		if began.IsZero() && len(w.deployLog) == 2 {
			began = time.Now()
		}
		return !began.IsZero() && time.Since(began) < duration && strings.Contains(versions, version) && r.IntN(2) == 0
	})
}

func (w *testCluster) wantDeployed(want string) {
	w.t.Helper()
	if got := w.formatDeployLog(); got != want {
		w.t.Errorf("deployed %s, want %s", got, want)
	}
}

func TestWitnessConvictsALateFault(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.failAfterSecondDeployment("v2", time.Hour)
		rec, _ := runUntilStatus(t, w, watchedPlan, Aborted)
		wantText(t, rec.State.Why, `^gate health has failed: worse: .* failed on blue`)
		wantText(t, w.formatPublishedStates(), `active 0:1 out:full$`)
		w.wantDeployed("blue v2, green v2, green v1")
		if !rec.IsFaulty() {
			t.Error("a pipeline would not roll the release back")
		}
		w.submitAndRun(Rollback, GivenUp)
		w.wantDeployed("blue v2, green v2, green v1, blue v1")

		again, err := w.newRunner().Begin(t.Context(), watchedPlan)
		if err != nil {
			t.Fatal(err)
		}
		wantText(t, again.Log[0].Why, `^warning: this plan repeats release r1, which was aborted: gate health has failed: worse: `)
	})
}

func TestWitnessClearsTheCodeInAnOutage(t *testing.T) {
	for duration, want := range map[time.Duration]string{
		45 * time.Second: "blue v2, green v2",
		4 * time.Minute:  "blue v2, green v2, green v1, green v2",
	} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.failAfterSecondDeployment("v1 v2", duration)
			if rec, _ := runUntilStatus(t, w, watchedPlan, Failed); rec.State.Status != Completed {
				t.Errorf("outage of %v: got %+v, want a completed release", duration, rec.State)
			}
			w.wantDeployed(want)
		})
	}
}

func TestReleaseHasOneWitness(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(_ string, r *rand.Rand) bool {
			hasNoOldCode := len(w.deployLog) == 2 || len(w.deployLog) == 4
			return hasNoOldCode && r.IntN(2) == 0
		})
		rec, _ := runUntilStatus(t, w, watchedPlan, Failed)
		wantText(t, rec.State.Why, `^worse than before the release: .* both colours have the new code`)
		w.wantDeployed("blue v2, green v2, green v1, green v2")
		if rec.IsFaulty() {
			t.Error("a pipeline would roll back code that is not convicted")
		}
	})
}

func TestReleaseOfVersion040HasNoWitness(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.failAfterSecondDeployment("v2", time.Hour)
		w.asVersion040(watchedPlan)
		rec, _ := runUntilStatus(t, w, watchedPlan, Failed)
		wantText(t, rec.State.Why, `^worse than before the release: .* both colours have the new code`)
		w.wantDeployed("blue v2, green v2")
	})
}

// forwardDeployer always installs the new code.
type forwardDeployer struct{ *testCluster }

func (f forwardDeployer) Deploy(ctx context.Context, d Deployment) error {
	d.Restore = false
	return f.testCluster.Deploy(ctx, d)
}

func TestScriptThatCannotRestoreStopsTheRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.failAfterSecondDeployment("v2", 3*time.Minute)
		rec, _ := runUntilStatus(t, w, watchedPlan, Failed, WithDeployer(forwardDeployer{w}))
		wantText(t, rec.State.Why, `(?s)^worse than before the release: .* the old code has not come back as a witness: .*has version "v2", not "v1"`)
		wantText(t, w.formatPublishedStates(), `:0 full:out$`)
		began := rec.Log[slices.IndexFunc(rec.Log, func(c Change) bool { return c.Input == Witness })].At
		if took := rec.Since.Sub(began); took > 3*time.Minute {
			t.Errorf("the witness has failed after %v, want at most 3 minutes", took)
		}
		w.submitAndRun(Retry, Completed)
	})
}

// Version 0.4.0 does not know the field witness of the state.
func TestWitnessCanBecomeARollback(t *testing.T) {
	for _, isByVersion040 := range []bool{false, true} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.failAfterSecondDeployment("v2", time.Hour)
			rec, _ := runUntilStatus(t, w, watchedPlan, Running)
			for !rec.State.Witness && !rec.State.Over() {
				rec, _ = runUntilStatus(t, w, watchedPlan, Running)
			}
			if got := rec.Legal(); !slices.Equal(got, []Input{Pause, Rollback}) || rec.State.IsRollback() {
				t.Errorf("got the commands %v in %+v, want pause and rollback", got, rec.State)
			}
			if isByVersion040 {
				w.backend.Put(Prefix+"checkout", strings.Replace(rec.internal().StoredText(), " witness: true", " ignored: true", 1))
				w.runExpectingStatus(GivenUp)
			} else {
				w.submitAndRun(Rollback, GivenUp)
			}
			w.wantDeployed("blue v2, green v2, green v1, blue v1")
		})
	}
}

func TestFixSkipsTheLoadTest(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(version string, r *rand.Rand) bool { return version == "v1" && r.IntN(5) == 0 })
		rec, _ := runUntilStatus(t, w, watchedPlan, Failed)
		if rec.State.Status != Completed || strings.Contains(shiftsOf(rec), "60%") {
			t.Errorf("got %+v after the shares %q, want a release without a load test", rec.State, shiftsOf(rec))
		}
	})
}
