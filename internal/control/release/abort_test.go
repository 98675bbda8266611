package release

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// runUntilStep runs a release until it reaches the status in the step, and then stops the runner.
func (w *testCluster) runUntilStep(text, step string, status record.Status) {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Hour)
	defer cancel()
	there := false
	r := w.newRunner(WithObserver(func(c record.Change) {
		if c.Step == step && c.Status == status {
			there = true
			cancel()
		}
	}))
	if _, err := r.Begin(w.t.Context(), text); err != nil {
		w.t.Fatal(err)
	}
	if rec, err := r.Run(ctx, "checkout"); !there {
		w.t.Fatalf("never %s at %s: %v, %+v", status, step, err, rec)
	}
}

// Abort works without another process that runs the release. New requests go to the old code at
// once, and the release is aborted when Abort returns.
func TestAbortWithoutRunner(t *testing.T) {
	for step, status := range map[string]record.Status{"share blue=1 green=3": record.Running, "share blue=1 green=99": record.Holding, "promote blue": record.Running} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.runUntilStep(shopPlan, step, status)
			ended := make(chan *record.Record, 1)
			go func() {
				rec, err := w.newRunner().Abort(t.Context(), "checkout", "payments fail")
				if err != nil {
					t.Errorf("%s: %v", step, err)
				}
				ended <- rec
			}()
			<-time.After(2 * time.Second)
			doc, err := w.newStore().Document(t.Context(), "checkout")
			if err != nil || doc.Share.Blue != 0 || doc.Stage.Green != sdk.Full {
				t.Errorf("%s: 2s after the abort: %+v %+v, %v", step, doc.Share, doc.Stage, err)
			}
			if rec := <-ended; rec.State.Status != record.Aborted || rec.State.Why != "payments fail" {
				t.Errorf("%s: ended as %+v", step, rec.State)
			}
			w.checkAborted(0)
		})
	}
}

// Abort also aborts a release that an operator has paused.
func TestAbortWhilePaused(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(shopPlan, "share blue=1 green=99", record.Holding)
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Pause, ""); err != nil {
			t.Fatal(err)
		}
		if rec, err := w.newRunner().Abort(t.Context(), "checkout", "payments fail"); err != nil || rec.State.Status != record.Aborted {
			t.Errorf("got %v, %+v, want it aborted", err, rec)
		}
		w.checkAborted(0)
	})
}

// If the release has not changed the channel yet, an abort ends the release.
func TestAbortBeforeActivationEndsRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		if _, err := w.newRunner().Begin(t.Context(), shopPlan); err != nil {
			t.Fatal(err)
		}
		rec, err := w.newRunner().Abort(t.Context(), "checkout", "wrong file")
		if err != nil || rec.State.Status != record.GivenUp {
			t.Errorf("%v, %+v", err, rec)
		}
	})
}

func TestReplacementFinishesAnAbortThatEndsTheRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		if _, err := w.newRunner().Begin(t.Context(), shopPlan); err != nil {
			t.Fatal(err)
		}
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Abort, "wrong file"); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Minute)
		if rec, err := w.newRunner().Replace(t.Context(), withReleaseName(quickPlan, "r2"), ""); err != nil || rec.Release() != "r2" {
			t.Errorf("got %v, want the release r2", err)
		}
	})
}

// slowStoppingDeployer is a deployer that returns some time after its context ends.
type slowStoppingDeployer struct {
	started, stopped chan struct{}
	stopDelay        time.Duration
}

// Deploy implements [steps.Deployer].
func (s *slowStoppingDeployer) Deploy(ctx context.Context, _ record.Deployment) error {
	close(s.started)
	<-ctx.Done()
	<-time.After(s.stopDelay)
	close(s.stopped)
	return context.Cause(ctx)
}

// An abort during a deployment takes effect at once and interrupts the deployment. It is complete
// when the deployment has ended.
func TestAbortDuringDeployment(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		d := &slowStoppingDeployer{make(chan struct{}), make(chan struct{}), 5 * time.Minute}
		r := w.newRunner(WithDeployer(d))
		if _, err := r.Begin(t.Context(), shopPlan); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() {
			defer close(done)
			_, _ = r.Run(ctx, "checkout")
		}()
		<-d.started
		began := time.Now()
		rec, err := w.newRunner().Abort(t.Context(), "checkout", "wrong build")
		if err != nil || rec.State.Status != record.Aborted {
			t.Errorf("%v, %+v", err, rec)
		}
		select {
		case <-d.stopped:
		default:
			t.Errorf("aborted after %s, and the deployment runs", time.Since(began))
		}
		cancel()
		<-done
	})
}

// writeHeartbeat simulates a runner of release r1 that is killed after one heartbeat.
func (w *testCluster) writeHeartbeat() {
	w.editHeartbeats(func(d *lease.List) {
		d.Release = "r1"
		d.Runners = append(d.Runners, lease.Heartbeat{ID: "killed", By: "ann", At: time.Now()})
	})
}

// editHeartbeats edits the heartbeats, to simulate other processes that run the release.
func (w *testCluster) editHeartbeats(edit func(d *lease.List)) {
	w.t.Helper()
	if err := w.newRunner().newSession("checkout").Lease.Edit(w.t.Context(), edit); err != nil {
		w.t.Fatal(err)
	}
}

// While the owner of a deployment lives, other processes wait for it and do not deploy. When it is
// dead, another process starts the deployment again.
func TestDeploymentHasOneOwner(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(shopPlan, "close blue", record.Running)
		rec, err := w.newRunner().Get(t.Context(), "checkout")
		if err != nil || rec.Step().Kind != plan.DeployTo {
			t.Fatalf("%v, at %s", err, rec.Step())
		}
		beat := lease.Heartbeat{ID: "other", By: "bob", At: time.Now(), Revision: rec.Revision}
		w.editHeartbeats(func(d *lease.List) {
			d.Runners, d.Deployment = []lease.Heartbeat{beat}, &lease.Claim{Owner: "other", By: "bob", Fence: rec.Revision}
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		done := make(chan struct{})
		go func() {
			defer close(done)
			_, _ = w.newRunner().Run(ctx, "checkout")
		}()
		for range 20 { // longer than other processes wait for a dead one
			<-time.After(lease.HeartbeatInterval)
			w.editHeartbeats(func(d *lease.List) { d.FindHeartbeat("other").At = time.Now() })
		}
		if got := w.formatDeployLog(); got != "" {
			t.Errorf("deployed %q next to the owner", got)
		}
		<-time.After(lease.HeartbeatTimeout + 10*time.Second)
		if got := w.formatDeployLog(); got != "blue v2" {
			t.Errorf("deployed %q after the owner's death, want blue v2", got)
		}
		cancel()
		<-done
	})
}

// If the document with the claim of a deployment is damaged or deleted, no second process starts the
// same deployment.
func TestLostClaimDoesNotStartSecondDeployment(t *testing.T) {
	for name, damaged := range map[string]string{"not a document": "runners: [", "empty document": "{}", "deleted": ""} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.runUntilStep(shopPlan, "close blue", record.Running)
				d := &slowStoppingDeployer{make(chan struct{}), make(chan struct{}), time.Second}
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				var runs sync.WaitGroup
				runs.Go(func() { _, _ = w.newRunner(WithDeployer(d)).Run(ctx, "checkout") })
				<-d.started
				runs.Go(func() { _, _ = w.newRunner().Run(ctx, "checkout") })
				<-time.After(time.Minute)
				for range 3 {
					if err := w.newStore().Edit(t.Context(), catalog.Runners+"checkout", func(string) (string, error) { return damaged, nil }); err != nil {
						t.Fatal(err)
					}
					<-time.After(2 * time.Minute)
				}
				if got := w.formatDeployLog(); got != "" {
					t.Errorf("deployed %q next to the owner", got)
				}
				if rec, err := w.newRunner().Get(t.Context(), "checkout"); err != nil || rec.State.Status != record.Running {
					t.Errorf("%v, the release is %+v, want it running", err, rec.State)
				}
				cancel()
				runs.Wait()
			})
		})
	}
}

// If no process owns the lost claim of a deployment, the release continues.
func TestReleaseContinuesIfLostClaimHasNoOwner(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(shopPlan, "close blue", record.Running)
		if err := w.newStore().Edit(t.Context(), catalog.Runners+"checkout", func(string) (string, error) { return "runners: [", nil }); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if rec, err := w.newRunner().Run(ctx, "checkout"); err != nil || rec.State.Status != record.Completed {
			t.Errorf("%v, %+v", err, rec)
		}
		if text, err := w.newStore().Load(t.Context(), catalog.Runners+"checkout"); err != nil || strings.Contains(text, lease.UnknownOwnerID) {
			t.Errorf("%v, the document still names the unknown process:\n%s", err, text)
		}
	})
}

// Attended and AwaitTaken return an error when no process runs the release.
func TestMissingRunnerIsDetected(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		r := w.newRunner()
		is := func(when string, err error, want string) {
			t.Helper()
			if got := errorText(err); (want == "") != (got == "") || !strings.Contains(got, want) {
				t.Errorf("%s: %q, want %q", when, got, want)
			}
		}
		rec, err := r.Begin(t.Context(), shopPlan)
		if err != nil {
			t.Fatal(err)
		}
		is("it has just begun", r.Attended(t.Context(), rec), "")
		is("no runner takes the new release", r.AwaitTaken(t.Context(), rec), "no process runs release r1; to continue it: bluegreen run checkout")
		<-time.After(lease.HeartbeatTimeout)
		is("its runner has never started", r.Attended(t.Context(), rec), "no process runs release r1")

		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() {
			defer close(done)
			_, _ = w.newRunner().Run(ctx, "checkout")
		}()
		<-time.After(5 * time.Second)
		is("it runs", r.Attended(t.Context(), rec), "")
		if rec, err = r.Submit(t.Context(), "checkout", record.Pause, ""); err != nil {
			t.Fatal(err)
		}
		is("it has taken the pause", r.AwaitTaken(t.Context(), rec), "")
		cancel()
		<-done
		is("it has ended", r.Attended(t.Context(), rec), "no process runs release r1; to continue it: bluegreen run checkout")
		is("nobody takes it", r.AwaitTaken(t.Context(), rec), "no process runs release r1")

		w.editHeartbeats(func(d *lease.List) { d.Runners = []lease.Heartbeat{{ID: "other", By: "bob", At: time.Now()}} })
		is("another one runs it", r.Attended(t.Context(), rec), "")
		<-time.After(lease.HeartbeatTimeout + time.Second)
		is("it was killed", r.Attended(t.Context(), rec), "last heartbeat: bob")
		synctest.Wait()
	})
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
