package store

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// A colour is deployed when all its processes report, have one version and are warm. The old
// processes may disappear without a goodbye, even if another store has created the certificate.
func TestWaitDeployedWaitsForWarmProcessesOfOneVersion(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		s := New(w.memory, WithTimeout(time.Minute))
		wait := func(d Deployment) error {
			_, err := s.WaitDeployed(w.ctx, "checkout", sdk.Blue, d)
			return err
		}
		if err := wait(Deployment{}); err != nil {
			t.Errorf("with the old code: %v", err)
		}
		_ = mustFail[*WaitError](t, wait(Deployment{Version: "v2"}), "order/blue", `outdated has version "v1", not "v2"`)
		_ = mustFail[*WaitError](t, wait(Deployment{Version: "v1", Services: []string{"order"}}), "order/blue", "has not been restarted yet")
		for boot, c := range w.Clients {
			if c.Identity().Color == sdk.Blue {
				w.disconnect(boot)
			}
		}
		_ = mustFail[*WaitError](t, wait(Deployment{}), "order/blue short 0 of 1 processes", "payment/blue short")
		w.start("order", sdk.Blue, "v2")
		w.start("payment", sdk.Blue, "v1")
		if err := wait(Deployment{}); err != nil {
			t.Errorf("a version for each service: %v", err)
		}
		if err := wait(Deployment{Version: "v2", Services: []string{"order"}}); err != nil {
			t.Errorf("new code for one of two: %v", err)
		}
		_ = mustFail[*WaitError](t, wait(Deployment{Like: sdk.Green}), `order/blue outdated has version "v2", but colour green has version "v1"`)
		w.start("payment", sdk.Blue, sdk.Guarded)
		if err := wait(Deployment{}); err != nil {
			t.Errorf("with one that speaks for Java: %v", err)
		}
		w.start("payment", sdk.Blue, "v2")
		<-time.After(time.Minute) // it has reported
		_ = mustFail[*WaitError](t, wait(Deployment{}), "payment/blue", "another process")
	})
}

// A deployment does not restart processes that represent instances without the SDK.
func TestDeploymentIgnoresExternalInstances(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		for _, c := range sdk.Colors {
			w.start("stock", c, sdk.Guarded)
		}
		w.startRelease()
		must(t)(w.store.Finish(w.ctx, "checkout"))
		must(t)(w.store.Configure(w.ctx, "checkout", Basics{Services: []string{"stock"}}))
		must(t)(w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r2"}))
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		must(t)(w.store.WaitDeployed(w.ctx, "checkout", sdk.Blue, Deployment{Services: []string{"stock"}, Version: "v2"}))
		if b, err := w.nextBatch(Restart{}); err != nil || len(b.Processes) != 0 {
			t.Errorf("to restart: %+v, %v", b, err)
		}
	})
}

// A deployment is complete when as many processes are back as were certified. A later certificate
// does not lower that number.
func TestDeploymentNeedsAsManyProcessesAsCertified(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.start("order", sdk.Blue, "v1")
		w.startRelease()
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		s := New(w.memory, WithTimeout(time.Minute))
		wait := func(s *Store) error {
			_, err := s.WaitDeployed(w.ctx, "checkout", sdk.Blue, Deployment{Services: []string{"order"}})
			return err
		}
		for boot, c := range w.Clients {
			if id := c.Identity(); id.Color == sdk.Blue && id.Service == "order" {
				w.disconnect(boot)
			}
		}
		first := w.start("order", sdk.Blue, "v2")
		w.start("order", sdk.Blue, sdk.Guarded) // does not count, because it represents external instances
		const half = "order/blue short only 1 of the 2 drained processes are running again"
		_ = mustFail[*WaitError](t, wait(s), half)
		// This certificate is created while processes are missing.
		if _, err := s.Abort(w.ctx, "checkout", sdk.Blue, false); err != nil {
			t.Fatal(err)
		}
		w.Stop(first)
		w.start("order", sdk.Blue, "v3")
		_ = mustFail[*WaitError](t, wait(s), half)
		if err := wait(s.With(WithReplicas(map[string]int{"order/blue": 1}))); err != nil {
			t.Errorf("fewer are enough: %v", err)
		}
	})
}

func TestPlanOpensNoColorThatHasLostAService(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		for boot, c := range w.Clients {
			if id := c.Identity(); id.Color == sdk.Blue && id.Service == "payment" {
				w.disconnect(boot)
			}
		}
		_, err := w.store.With(WithFence(1)).Open(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*WaitError](t, err, "payment/blue short 0 of 1 processes")
		if got := w.doc().Stage.Blue; got != sdk.Out {
			t.Errorf("got blue %s, want it out", got)
		}
	})
}
