package release

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// queueingDeployer returns at once. It restarts one service after the other, in the order of the calls.
type queueingDeployer struct {
	queue  chan record.Deployment
	onCall func(record.Deployment)
}

func (q *queueingDeployer) Deploy(_ context.Context, d record.Deployment) error {
	q.queue <- d
	q.onCall(d)
	return nil
}

// interruptQueuedDeployment runs a release until it has called the deployer for a colour. The test fails if a
// restart meets a colour that is not drained.
func (w *testCluster) interruptQueuedDeployment(text string, color sdk.Color) (deployer Option, finish func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	q := &queueingDeployer{make(chan record.Deployment, 16), func(d record.Deployment) {
		if d.Color == color {
			cancel()
		}
	}}
	var worker sync.WaitGroup
	worker.Go(func() {
		for d := range q.queue {
			for _, service := range d.Services {
				<-time.After(40 * time.Second)
				if doc, _ := w.newStore().Document(w.t.Context(), "checkout"); doc.StageOf(d.Color) != sdk.Out {
					w.t.Errorf("%s/%s restarts while it is %s", service, d.Color, doc.StageOf(d.Color))
				}
				_ = w.Deploy(w.t.Context(), record.Deployment{Color: d.Color, Services: []string{service}, Restore: d.Restore})
			}
		}
	})
	if _, err := w.newRunner().Begin(ctx, text); err != nil {
		w.t.Fatal(err)
	}
	_, _ = w.newRunner(WithDeployer(q)).Run(ctx, "checkout")
	return WithDeployer(q), func() { close(q.queue); worker.Wait() }
}

func TestNoTrafficWhileRestartsAreQueued(t *testing.T) {
	tier.Slow(t)
	for name, fields := range map[string]string{"plain": "", "version": ", version: v2", "batches": ", batches: {}"} {
		for _, color := range sdk.Colors {
			t.Run(name+" "+color.String(), func(t *testing.T) {
				withCluster(t, func(t *testing.T, w *testCluster) {
					deployer, finish := w.interruptQueuedDeployment(strings.Replace(quickPlan, "none", "none"+fields, 1), color)
					if color == sdk.Green {
						_, err := w.newRunner().Abort(t.Context(), "checkout", "")
						wantIllegalInputError(t, err, "the deployment of green has begun")
						if p, err := w.newRunner().PreviewRollback(t.Context(), "checkout"); err != nil || p.Aborts || !strings.Contains(p.WhyNoAbort.String(), "has begun") {
							t.Errorf("got %v, %+v; want a deployment, and its reason", err, p)
						}
					}
					_, _ = w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "")
					w.runExpectingStatus(record.GivenUp, deployer)
					if finish(); w.formatVersions() != allOldVersions {
						t.Errorf("running %s", w.formatVersions())
					}
				})
			})
		}
	}
}

func TestHotfixWaitsForTheRestartsOfTheReplacedRelease(t *testing.T) {
	for _, color := range sdk.Colors {
		withCluster(t, func(t *testing.T, w *testCluster) {
			deployer, finish := w.interruptQueuedDeployment(quickPlan, color)
			defer finish()
			_, _ = w.newRunner().Submit(t.Context(), "checkout", record.Pause, "")
			if _, err := w.newRunner().Replace(t.Context(), withReleaseName(quickPlan, "fix"), ""); err != nil {
				t.Fatal(err)
			}
			w.runExpectingStatus(record.Completed, deployer)
		})
	}
}

func TestRepeatedDeploymentWaitsForItsOwnRestarts(t *testing.T) {
	for _, inputs := range [][]record.Input{nil, {record.Pause, record.Resume}} {
		for _, color := range sdk.Colors {
			withCluster(t, func(t *testing.T, w *testCluster) {
				deployer, finish := w.interruptQueuedDeployment(quickPlan, color)
				defer finish()
				<-time.After(5 * time.Minute) // all processes have the new code
				for _, in := range inputs {
					if _, err := w.newRunner().Submit(t.Context(), "checkout", in, ""); err != nil {
						t.Fatal(err)
					}
				}
				w.runExpectingStatus(record.Completed, deployer)
			})
		}
	}
}

// A supervisor restarts each process with its old code before the deployment reaches it.
func TestRestartWithTheOldCodeIsNoDeployment(t *testing.T) {
	for name, fields := range map[string]string{"plain": "", "batches": ", batches: {}"} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				var queued sync.WaitGroup
				defer queued.Wait()
				deployer := WithDeployer(deployFunc(func(d record.Deployment) error {
					queued.Go(func() {
						<-time.After(40 * time.Second)
						if doc, _ := w.newStore().Document(t.Context(), "checkout"); doc.StageOf(d.Color) != sdk.Out {
							t.Errorf("%s gets the new code while it is %s", d.Color, doc.StageOf(d.Color))
						}
						_ = w.Deploy(t.Context(), d)
					})
					return w.Deploy(t.Context(), record.Deployment{Color: d.Color, Services: d.Services, Restore: true})
				}))
				if _, err := w.newRunner().Begin(t.Context(), strings.Replace(quickPlan, "none", "none"+fields, 1)); err != nil {
					t.Fatal(err)
				}
				w.runExpectingStatus(record.Completed, deployer)
			})
		})
	}
}

func TestRollbackAbortsUntilTheDeployerIsCalled(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(quickPlan, "close green", record.Running)
		if w.submitAndRun(record.Rollback, record.GivenUp); w.formatDeployLog() != "blue v2, blue v1" {
			t.Errorf("deployed %s, want green untouched", w.formatDeployLog())
		}
	})
}

// A declarative tool cancels its queued restarts, and leaves processes alone that have the wanted version.
func TestRollbackEndsIfOldProcessesAreNeverRestarted(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(quickPlan, "close green", record.Running)
		w.runExpectingStatus(record.Failed, WithDeployer(deployFunc(func(record.Deployment) error { return errors.New("no such image") })))
		_, _ = w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "")
		w.runExpectingStatus(record.GivenUp, WithDeployer(deployFunc(func(d record.Deployment) error {
			if d.Color == sdk.Green {
				return nil
			}
			return w.Deploy(t.Context(), d)
		})))
	})
}

// After a retry, the certificate of the second colour lists processes with the new code.
func TestRollbackDeploysIfTheSecondColorWasDeployedBefore(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(quickPlan, "close green", record.Running)
		rec, _ := w.newRunner().Get(t.Context(), "checkout")
		st, _ := w.newStore().Status(t.Context(), "checkout")
		rec.Reject(sdk.Green)
		rec.ChooseRollback(st)
		if next, _, err := rec.Next(record.Rollback); err != nil || !next.Rollback {
			t.Errorf("got %+v, %v, want the deployment of both colours", next, err)
		}
	})
}
