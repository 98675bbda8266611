package release

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestReleaseRunsToCompletion(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		r := w.newRunner(WithObserver(func(c record.Change) { t.Log(c) }))
		if _, err := r.Begin(t.Context(), shopPlan); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		rec, err := r.Run(t.Context(), "checkout")
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("in %s", time.Since(began))
		if rec.State.Status != record.Completed {
			t.Errorf("ended as %+v", rec.State)
		}
		if got, want := w.formatPublishedStates(), strings.Join(fullReleaseStates, "\n"); got != want {
			t.Errorf("published\n%s\nwant\n%s", got, want)
		}
		if got := w.formatDeployLog(); got != "blue v2, green v2" {
			t.Errorf("deployed %s", got)
		}
	})
}

// If a runner dies after any single write, another runner completes the release with the same
// publishes.
func TestReleaseSurvivesRunnerKilledAfterEachWrite(t *testing.T) {
	if !soak.On() {
		t.Skip("run `make soak`; TestReleaseSurvivesKilledRunners is a sample of it")
	}
	died := true
	for n := 0; died; n++ {
		withCluster(t, func(t *testing.T, w *testCluster) {
			if _, err := w.newRunner().Begin(t.Context(), shopPlan); err != nil {
				t.Fatal(err)
			}
			if died = w.runUntilKilled(n); died {
				w.runUntilKilled(math.MaxInt)
			}
			w.checkCompleted(fmt.Sprintf("killed after %d writes", n))
		})
	}
}

// Several runners that die one after the other, each after a few writes, complete a release with
// the same publishes as one runner that lives.
func TestReleaseSurvivesKilledRunners(t *testing.T) {
	tier.Slow(t)
	for seed := range soak.Pick(uint64(4), 100) {
		withCluster(t, func(t *testing.T, w *testCluster) {
			if _, err := w.newRunner().Begin(t.Context(), shopPlan); err != nil {
				t.Fatal(err)
			}
			random := rand.New(rand.NewPCG(seed, 0))
			kills := 0
			for w.runUntilKilled(random.IntN(7)) {
				kills++
			}
			t.Logf("seed %d: killed %d times", seed, kills)
			w.checkCompleted(fmt.Sprintf("seed %d, killed %d times", seed, kills))
		})
	}
}

// runUntilKilled runs the release until it is over, or kills the runner after n+1 writes.
func (w *testCluster) runUntilKilled(n int) (killed bool) {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Hour)
	defer cancel()
	ctx, kill := context.WithCancelCause(ctx)
	w.backend.setWriteHook(n, func() { kill(errKilled) })
	_, err := w.newRunner().Run(ctx, "checkout")
	if err != nil && !errors.Is(context.Cause(ctx), errKilled) {
		w.t.Fatalf("killed after %d writes: %v", n, err)
	}
	return err != nil
}

var errKilled = errors.New("killed")

// checkCompleted checks that a release has ended like an undisturbed one.
func (w *testCluster) checkCompleted(what string) {
	w.t.Helper()
	rec, err := w.newRunner().Get(w.t.Context(), "checkout")
	if err != nil || rec.State.Status != record.Completed {
		w.t.Fatalf("%s: %v, %+v", what, err, rec)
	}
	if got, want := w.formatPublishedStates(), strings.Join(fullReleaseStates, "\n"); got != want {
		w.t.Errorf("%s: published\n%s\nwant\n%s", what, got, want)
	}
}

// An operator aborts after any single write. Where that is possible, all traffic is soon on green
// and stays there until an operator decides. The release can then be retried or given up.
func TestAbortAfterEachWrite(t *testing.T) {
	tier.Slow(t)
	stride := soak.Pick(11, 1)
	for n, over := 0, false; !over; n += stride {
		withCluster(t, func(t *testing.T, w *testCluster) {
			aborted := make(chan *record.Record, 1)
			r := w.newRunner(WithObserver(func(c record.Change) {
				if c.Status == record.Aborted {
					aborted <- nil
				}
				if c.Input == record.AbortTooLate { // the deployment was faster
					_, _ = w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "") // checkFinalState shows the result
				}
			}))
			if _, err := r.Begin(t.Context(), shopPlan); err != nil {
				t.Fatal(err)
			}
			said := make(chan error, 1)
			w.backend.setWriteHook(n, func() {
				go func() {
					_, err := w.newRunner().Submit(t.Context(), "checkout", record.Abort, "looks bad")
					said <- err
				}()
			})
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Hour)
			defer cancel()
			ended := make(chan *record.Record, 1)
			go func() {
				rec, err := r.Run(ctx, "checkout")
				if err != nil {
					t.Errorf("aborted after %d writes: %v\n%+v", n, err, rec)
				}
				ended <- rec
			}()
			var rec *record.Record
			select {
			case rec = <-ended: // too late to abort, or nothing had begun
			case <-aborted:
				w.checkAborted(n)
				next := record.GiveUp
				if n/stride%2 == 0 {
					next = record.Retry
				}
				if _, err := w.newRunner().Submit(t.Context(), "checkout", next, ""); err != nil {
					t.Fatal(err)
				}
				rec = <-ended
			}
			select {
			case err := <-said:
				if late := rec.State.Status == record.Completed; err != nil && (!errors.Is(err, record.ErrIllegal) || !late) {
					t.Errorf("aborted after %d writes: %v", n, err)
				}
			default:
				over = true // there are no more writes
			}
			w.checkFinalState(n, rec)
		})
	}
}

// checkAborted checks the channel after an abort, and again 10 minutes later.
func (w *testCluster) checkAborted(n int) {
	w.t.Helper()
	for range 2 {
		doc, err := w.newStore().Document(w.t.Context(), "checkout")
		if err != nil {
			w.t.Fatal(err)
		}
		if doc.Share.Blue != 0 || doc.Stage.Blue != sdk.Out || doc.Stage.Green != sdk.Full {
			w.t.Errorf("aborted after %d writes: %+v %+v", n, doc.Share, doc.Stage)
		}
		<-time.After(10 * time.Minute)
	}
}

// checkFinalState checks the channel and the processes after a release.
func (w *testCluster) checkFinalState(n int, rec *record.Record) {
	w.t.Helper()
	want := "v2"
	if rec.State.Status == record.GivenUp {
		want = "v1"
	}
	doc, err := w.newStore().Document(w.t.Context(), "checkout")
	if err != nil {
		w.t.Fatal(err)
	}
	if !rec.State.Over() || doc.IsActive() || doc.Share != sdk.Both(1) || doc.Stage != sdk.Both(sdk.Full) {
		w.t.Errorf("after %d writes: ended as %+v with %+v %+v", n, rec.State, doc.Share, doc.Stage)
	}
	for _, key := range []string{"order/blue", "order/green", "payment/blue", "payment/green"} {
		if got := w.clients[key].Identity().Version; got != want {
			w.t.Errorf("after %d writes: %s is %s, want %s", n, key, got, want)
		}
	}
}

// The backend is unavailable for a minute after some writes. The release continues as if there had
// been no outage.
func TestReleaseSurvivesBackendOutage(t *testing.T) {
	for seed := range soak.Pick(uint64(2), 100) {
		withCluster(t, func(t *testing.T, w *testCluster) {
			r := w.newRunner()
			if _, err := r.Begin(t.Context(), shopPlan); err != nil {
				t.Fatal(err)
			}
			random := rand.New(rand.NewPCG(seed, 0))
			outages := 0
			var lose func()
			lose = func() {
				outages++
				w.backend.SetError(errors.New("no answer"))
				time.AfterFunc(time.Minute, func() {
					w.backend.SetError(nil)
					w.backend.setWriteHook(random.IntN(20), lose)
				})
			}
			w.backend.setWriteHook(random.IntN(20), lose)
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			if rec, err := r.Run(ctx, "checkout"); err != nil {
				t.Fatalf("seed %d, %d outages: %v, %+v", seed, outages, err, rec)
			}
			<-time.After(2 * time.Minute) // until the last outage is over
			w.checkCompleted(fmt.Sprintf("seed %d, %d outages", seed, outages))
		})
	}
}

// The release does not undo a change that an operator makes by hand. The step fails, and continues
// after a retry.
func TestManualChangeFailsTheStep(t *testing.T) {
	tier.Slow(t)
	withCluster(t, func(t *testing.T, w *testCluster) {
		failed := make(chan record.Change, 9)
		r := w.newRunner(WithObserver(func(c record.Change) {
			if c.Status == record.Failed {
				failed <- c
			}
		}))
		if _, err := r.Begin(t.Context(), strings.Replace(shopPlan, "[1, 50], hold: 1m", "[1, 50], hold: 1h", 1)); err != nil {
			t.Fatal(err)
		}
		ended := make(chan *record.Record, 1)
		ctx, cancel := context.WithTimeout(t.Context(), 24*time.Hour)
		defer cancel()
		go func() {
			rec, err := r.Run(ctx, "checkout")
			if err != nil {
				t.Error(err)
			}
			ended <- rec
		}()
		<-time.After(30 * time.Minute) // in the first hold
		if _, err := w.newStore().Share(t.Context(), "checkout", sdk.PerColor[int]{Blue: 5, Green: 95}); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Hour)
		var c record.Change
		select {
		case c = <-failed:
		default:
			t.Fatalf("the step has not failed; published\n%s", w.formatPublishedStates())
		}
		if !strings.Contains(c.Why.String(), "ann changed the channel manually, to revision") {
			t.Errorf("failed because %q", c.Why)
		}
		doc, err := w.newStore().Document(t.Context(), "checkout")
		if err != nil || doc.Share.Blue != 5 {
			t.Errorf("share %+v, %v: what a person has set is gone", doc.Share, err)
		}
		if _, err := r.Submit(t.Context(), "checkout", record.Retry, ""); err != nil {
			t.Fatal(err)
		}
		if rec := <-ended; rec.State.Status != record.Completed {
			t.Errorf("ended as %+v", rec.State)
		}
	})
}

// Several runners of one release publish and deploy no more than one runner.
func TestConcurrentRunnersDoNotDuplicateWork(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		if _, err := w.newRunner().Begin(t.Context(), shopPlan); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		var wg sync.WaitGroup
		for i := range 3 {
			r := NewRunner(store.New(w.backend, store.WithAuthor(fmt.Sprint("runner", i))), WithAuthor(fmt.Sprint("runner", i)), WithDeployer(w))
			wg.Go(func() {
				rec, err := r.Run(ctx, "checkout")
				if err != nil || rec.State.Status != record.Completed {
					t.Errorf("%v, %+v", err, rec)
				}
			})
		}
		wg.Wait()
		if got := w.formatDeployLog(); got != "blue v2, green v2" {
			t.Errorf("deployed %s", got)
		}
		if got, want := w.formatPublishedStates(), strings.Join(fullReleaseStates, "\n"); got != want {
			t.Errorf("published\n%s\nwant\n%s", got, want)
		}
	})
}
