package store

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeOrchestrator knows the hosts and the number of the green processes of order.
type fakeOrchestrator struct {
	mu       sync.Mutex
	hosts    []string
	replicas int
	err      error
}

func (o *fakeOrchestrator) withLock(f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	f()
}

func (o *fakeOrchestrator) queryInventory(context.Context) (Inventory, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return Inventory{Replicas: map[string]int{"order/green": o.replicas}, Alive: map[string][]string{"order": slices.Clone(o.hosts)}}, o.err
}

// startOrchestratedRelease starts a release with a store that has asked the orchestrator once.
func startOrchestratedRelease(w *testCluster, replicas int) (*Store, *fakeOrchestrator) {
	w.startRelease()
	o := &fakeOrchestrator{hosts: []string{"h-order-blue-1", "h-order-green-2"}, replicas: replicas}
	s := w.store.With(WithInventory(o.queryInventory))
	if _, err := s.Missing(w.ctx, "checkout"); err != nil {
		w.t.Fatal(err)
	}
	return s, o
}

func TestProcessThatJoinsLateIsDeadOnlyWhenItsHostIsGone(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		s, o := startOrchestratedRelease(w, 1)
		// It starts, is seen and loses the backend while the first answer is still fresh.
		w.memory.PutAgent(report("late", "order", sdk.Green, 9, sdk.ChannelReport{}))
		o.withLock(func() { o.hosts = append(o.hosts, "host") })
		if _, err := s.TrackProcesses(w.ctx, "checkout"); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Second)
		w.memory.RemoveAgent("late")
		if _, err := s.TrackProcesses(w.ctx, "checkout"); err != nil {
			t.Fatal(err)
		}
		_, err := s.Close(w.ctx, "checkout", sdk.Green)
		_ = mustFail[*WaitError](t, err, "[late] missing")

		w.runAfter(time.Minute, func() { o.withLock(func() { o.hosts = o.hosts[:2] }) })
		cert, err := s.Close(w.ctx, "checkout", sdk.Green)
		if err != nil || len(cert.Dead) != 1 || cert.Dead[0].Boot != "late" {
			t.Errorf("got %+v, %v; want a certificate that names the process as dead", cert, err)
		}
	})
}

func TestWaitAcceptsFewerProcessesAfterScaleIn(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		s, o := startOrchestratedRelease(w, 2)
		_, err := s.WaitConverged(w.ctx, "checkout", 0)
		_ = mustFail[*WaitError](t, err, "order/green short 1 of 2")
		w.runAfter(time.Minute, func() { o.withLock(func() { o.replicas = 1 }) })
		if _, err := s.WaitConverged(w.ctx, "checkout", 0); err != nil {
			t.Error(err)
		}
	})
}

func TestOrchestratorErrorBlocksWaitsButAbortStillPublishes(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		s, o := startOrchestratedRelease(w, 1)
		o.withLock(func() { o.err = errors.New("kubectl: forbidden") })
		<-time.After(inventoryMaxAge)
		_, err := s.Abort(w.ctx, "checkout", sdk.Blue, false)
		_ = mustFail[*WaitError](t, err, "unreadable kubectl: forbidden")
		if got := w.doc().Share.Blue; got != 0 {
			t.Errorf("share of blue = %d, want 0", got)
		}
	})
}
