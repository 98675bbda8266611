package release

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const witnessPlan = watchedPlan + "verify: {witness: true}\n"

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
		rec, _ := runUntilStatus(t, w, witnessPlan, record.Aborted)
		wantText(t, rec.State.Why, `^gate health has failed: worse: .* failed on blue`)
		wantText(t, w.formatPublishedStates(), `active 0:[1-9]\d* out:full$`) // green keeps the weight that it had as a witness
		w.wantDeployed("blue v2, green v2, green v1")
		if !rec.IsFaulty() {
			t.Error("a pipeline would not roll the release back")
		}
		w.submitAndRun(record.Rollback, record.GivenUp)
		w.wantDeployed("blue v2, green v2, green v1, blue v1")

		again, err := w.newRunner().Begin(t.Context(), witnessPlan)
		if err != nil {
			t.Fatal(err)
		}
		wantText(t, again.Log[0].Why.String(), `^warning: this plan repeats release r1, which was aborted: gate health has failed: worse: `)
	})
}

func TestWitnessClearsTheCodeInAnOutage(t *testing.T) {
	for duration, want := range map[time.Duration]string{
		45 * time.Second: "blue v2, green v2",
		4 * time.Minute:  "blue v2, green v2, green v1, green v2",
	} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.failAfterSecondDeployment("v1 v2", duration)
			if rec, _ := runUntilStatus(t, w, witnessPlan, record.Failed); rec.State.Status != record.Completed {
				t.Errorf("outage of %v: got %+v, want a completed release", duration, rec.State)
			}
			w.wantDeployed(want)
		})
	}
}

func TestReleaseHasOneWitness(t *testing.T) {
	tier.Slow(t)
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(_ string, r *rand.Rand) bool {
			hasNoOldCode := len(w.deployLog) == 2 || len(w.deployLog) == 4
			return hasNoOldCode && r.IntN(2) == 0
		})
		rec, _ := runUntilStatus(t, w, witnessPlan, record.Failed)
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
		w.asVersion040(witnessPlan)
		rec, _ := runUntilStatus(t, w, witnessPlan, record.Failed)
		wantText(t, rec.State.Why, `^worse than before the release: .* both colours have the new code`)
		w.wantDeployed("blue v2, green v2")
	})
}

// forwardDeployer always installs the new code.
type forwardDeployer struct{ *testCluster }

func (f forwardDeployer) Deploy(ctx context.Context, d record.Deployment) error {
	d.Restore = false
	return f.testCluster.Deploy(ctx, d)
}

func TestHalfGetsTheNewCodeAgainIfTheScriptCannotRestore(t *testing.T) {
	chat := newFakeChat(t)
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.failAfterSecondDeployment("v2", time.Hour)
		text := witnessPlan + "notify: [{url: 'http://127.0.0.1:1/chat', events: [needs-person]}]\n"
		rec, _ := runUntilStatus(t, w, text, record.Waiting, WithDeployer(forwardDeployer{w}))
		began := rec.Log[slices.IndexFunc(rec.Log, func(c record.Change) bool { return c.Input == record.Witness })]
		failed := rec.Log[slices.IndexFunc(rec.Log, func(c record.Change) bool { return c.Input == record.Fail })]
		wantText(t, failed.Why.String(), `(?s)^the old code has not come back as a witness, so green gets the new code again: .*has version "v2", not "v1"`)
		if took := failed.At.Sub(began.At); took > 3*time.Minute {
			t.Errorf("the witness has failed after %v, want at most 3 minutes", took)
		}
		wantText(t, w.formatPublishedStates(), `1:1 full:\w+$`)
		wantText(t, timeline.Of(rec, timeline.Input{}).Next.Text("checkout"), `^bluegreen promote .* a rollback may add to the harm`)
		chat.wantCounts(t, map[string]int{`green gets the old code again, as a witness","text"`: 1, `"why":"the old code has not come back`: 1})
	})
}

// deployerInOutage refuses the witness and all later deployments for a time.
type deployerInOutage struct {
	*testCluster
	lasts time.Duration
	until time.Time
}

func (o *deployerInOutage) Deploy(ctx context.Context, d record.Deployment) error {
	if d.Witness {
		o.until = time.Now().Add(o.lasts)
	}
	if time.Now().Before(o.until) {
		return errors.New("no database")
	}
	return o.testCluster.Deploy(ctx, d)
}

func TestDeploymentAfterAWitnessIsRepeatedAndNeverFaulty(t *testing.T) {
	tier.Slow(t)
	for lasts, want := range map[time.Duration]record.Status{time.Minute: record.Completed, time.Hour: record.Failed} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.failAfterSecondDeployment("v1 v2", 100*time.Second)
			rec, _ := runUntilStatus(t, w, witnessPlan, record.Failed, WithDeployer(&deployerInOutage{testCluster: w, lasts: lasts}))
			if rec.State.Status != want || rec.IsFaulty() || rec.WitnessChange() < 0 {
				t.Errorf("outage of %v: got %+v, faulty: %v; want %s after a witness, and no blame", lasts, rec.State, rec.IsFaulty(), want)
			}
		})
	}
}

func TestOperatorMendsTheProcessesOfEitherColor(t *testing.T) {
	tier.Slow(t)
	for _, sick := range sdk.Colors {
		withCluster(t, func(t *testing.T, w *testCluster) {
			var isMended atomic.Bool
			w.startTrafficByProcess(func(id sdk.Identity, r *rand.Rand) bool {
				return len(w.deployLog) == 2 && id.Color == sick && !isMended.Load() && r.IntN(2) == 0
			})
			rec, _ := runUntilStatus(t, w, witnessPlan, record.Waiting)
			wantText(t, timeline.Of(rec, timeline.Input{}).Next.Text("checkout"), `^bluegreen promote .* the processes of `+sick.String())
			wantText(t, shiftsOf(rec), sick.Other().String()+` 100%$`)
			wantText(t, w.submitAndRun(record.Continue, record.Waiting).State.Why, `check the processes of `+sick.String())
			isMended.Store(true)
			w.submitAndRun(record.Continue, record.Completed)
			w.wantDeployed("blue v2, green v2")
		})
	}
}

// Version 0.4.0 does not know the field witness of the state.
func TestWitnessCanBecomeARollback(t *testing.T) {
	tier.Slow(t)
	for _, isByVersion040 := range []bool{false, true} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.failAfterSecondDeployment("v2", time.Hour)
			rec, _ := runUntilStatus(t, w, witnessPlan, record.Running)
			for !rec.State.Witness && !rec.State.Over() {
				rec, _ = runUntilStatus(t, w, witnessPlan, record.Running)
			}
			if got := rec.Legal(); !slices.Equal(got, []record.Input{record.Pause, record.Rollback}) || rec.State.IsRollback() {
				t.Errorf("got the commands %v in %+v, want pause and rollback", got, rec.State)
			}
			if isByVersion040 {
				w.backend.Put(catalog.Release+"checkout", strings.Replace(rec.StoredText(), " witness: true", " ignored: true", 1))
				w.runExpectingStatus(record.GivenUp)
			} else {
				w.submitAndRun(record.Rollback, record.GivenUp)
			}
			w.wantDeployed("blue v2, green v2, green v1, blue v1")
		})
	}
}

func TestReleaseWithoutWitnessWaitsOutAnOutage(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.failAfterSecondDeployment("v1 v2", 2*time.Minute)
		if rec, _ := runUntilStatus(t, w, watchedPlan, record.Failed); rec.State.Status != record.Completed {
			t.Errorf("got %+v, want a completed release", rec.State)
		}
		w.wantDeployed("blue v2, green v2")
	})
}
