package store

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan/batch"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// startDrainedShop starts a cluster with four processes of order and one of payment on blue, and
// certifies blue.
func (w *testCluster) startDrainedShop() {
	w.t.Helper()
	for range 3 {
		w.start("order", sdk.Blue, "v1")
	}
	w.startRelease()
	if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
		w.t.Fatal(err)
	}
}

func (w *testCluster) nextBatch(n Restart) (*Batch, error) {
	return w.store.With(WithTimeout(n.Warm)).NextBatch(w.ctx, "checkout", sdk.Blue, n)
}

// deploy replaces the processes of a batch with processes of another version.
func (w *testCluster) deploy(b *Batch, version string) {
	w.t.Helper()
	for _, p := range b.Processes {
		w.Stop(p.Boot)
		w.start(p.Service, sdk.Blue, version)
	}
	<-time.After(time.Minute) // they have reported
}

func servicesOf(b *Batch) (names []string) {
	for _, p := range b.Processes {
		names = append(names, p.Service)
	}
	return names
}

func TestNextBatchReturnsEachProcessOnce(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startDrainedShop()
		n := Restart{Alive: batch.Size{N: 25, Percent: true}, Warm: 10 * time.Second}
		given := map[string]bool{}
		for _, want := range [][]string{{"order", "payment"}, {"order", "order"}, {"order"}, nil} {
			b, err := w.nextBatch(n)
			if err != nil {
				t.Fatal(err)
			}
			if got := servicesOf(b); !slices.Equal(got, want) {
				t.Fatalf("got %v, want %v", got, want)
			}
			if len(want) == 0 {
				break
			}
			if c := b.Certificate; !c.Drained || len(c.Roster) != len(want) || c.Roster[0].Boot != b.Processes[0].Boot || c.Roster[0].Converged != w.doc().Revision {
				t.Errorf("got certificate %+v", c)
			}
			n.After = b
			_, err = w.nextBatch(n)
			_ = mustFail[*WaitError](t, err, "order/blue", "has not been restarted yet")
			for _, p := range b.Processes {
				if given[p.Boot] {
					t.Errorf("%s came twice", p)
				}
				given[p.Boot] = true
			}
			w.deploy(b, "v2")
		}
	})
}

func TestNextBatchRefusesUnsafeRestarts(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		if _, err := w.nextBatch(Restart{}); !errors.Is(err, ErrNotDrained) {
			t.Errorf("of a colour that serves: %v", err)
		}
	})
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startDrainedShop()
		_, err := w.nextBatch(Restart{Services: []string{"stock"}})
		_ = mustFail[*transition.RuleError](t, err, "service stock is not in the channel")
		_, err = w.nextBatch(Restart{Alive: batch.Size{N: 1}})
		_ = mustFail[*transition.RuleError](t, err, "payment/blue", "1 are running and 1 must stay")

		n := Restart{Services: []string{"order"}, Version: "v2"}
		first, err := w.nextBatch(n)
		if err != nil {
			t.Fatal(err)
		}
		w.Stop(first.Processes[0].Boot)
		n.After = first
		_, err = w.nextBatch(n)
		_ = mustFail[*WaitError](t, err, "order/blue short 3 of 4 processes")
		w.start("order", sdk.Blue, "v1")
		<-time.After(time.Minute)
		_, err = w.nextBatch(n)
		_ = mustFail[*WaitError](t, err, `outdated was started since the last batch and has the old code ("v1")`)
		n.After = nil // the operator has repaired the deployment and starts again
		again, err := w.nextBatch(n)
		if err != nil || len(again.Processes) != 1 {
			t.Fatalf("got %+v, %v", again, err)
		}
		w.deploy(again, "v2")

		ctx, cancel := context.WithCancel(w.ctx)
		defer cancel()
		if _, err := w.store.Certify(ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		_, err = w.nextBatch(Restart{After: again})
		_ = mustFail[*transition.RuleError](t, err, "has a new drain certificate")
		n.After = again
		b, err := w.nextBatch(n)
		if err != nil || len(b.Processes) != 2 {
			t.Fatalf("with the version, after another certificate: %+v, %v", b, err)
		}
		w.deploy(b, "v2")
		n.After = b
		if b, err = w.nextBatch(n); err != nil || len(b.Processes) != 1 {
			t.Fatalf("the last one, after another certificate: %+v, %v", b, err)
		}
		for boot := range w.Clients {
			if strings.HasPrefix(boot, "order-blue") {
				w.requestCounter(boot).Begin(sdk.Blue)
				defer w.requestCounter(boot).End(sdk.Blue)
				break
			}
		}
		<-time.After(time.Minute)
		if _, err := w.nextBatch(n); !errors.Is(err, ErrRevoked) || !strings.Contains(err.Error(), "1 blue requests") {
			t.Errorf("with work: %v", err)
		}
	})
}

// Code that was fixed without a new version is deployed to all processes again. The last batch of
// a complete deployment does not block the next deployment.
func TestSameVersionCanBeDeployedAgain(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startDrainedShop()
		var last *Batch
		for range 2 {
			n := Restart{Version: "v1", After: last}
			restarted := 0
			for {
				b, err := w.nextBatch(n)
				if err != nil {
					t.Fatal(err)
				}
				n.After, last = b, b
				if len(b.Processes) == 0 {
					break
				}
				restarted += len(b.Processes)
				w.deploy(b, "v1")
			}
			if restarted != 5 {
				t.Errorf("%d processes restarted, want 5", restarted)
			}
			must(t)(w.store.Open(w.ctx, "checkout", sdk.Blue))
			if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestBatchesRestartOldCodeThatStartsAfterTheCertificate(t *testing.T) {
	for _, tt := range []struct {
		version, known, late string // a rollback knows its version
		beforeBatch          int
	}{{"v2", "", "v1", 0}, {"v2", "", "v1", 1}, {"v1", "", "v1", 0}, {"v1", "v1", "v2", 0}, {"v1", "v1", "v2", 1}} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.startDrainedShop()
			n, restarted := Restart{Services: []string{"order"}, Versions: map[string]string{"order": tt.known}, After: &Batch{}}, 0
			for i := range 5 {
				if i == tt.beforeBatch {
					w.start("order", sdk.Blue, tt.late)
					<-time.After(time.Minute)
				}
				b, err := w.nextBatch(n)
				if err != nil {
					t.Fatalf("%+v: %v", tt, err)
				}
				n.After, restarted = b, restarted+len(b.Processes)
				w.deploy(b, tt.version)
			}
			if restarted != 5 {
				t.Errorf("%+v: got %d restarts, want 5", tt, restarted)
			}
		})
	}
}
