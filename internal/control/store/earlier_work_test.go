package store

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCloseWaitsForWorkFromBeforeTheRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		stream := w.Clients["order-blue-1"].Activity().Track("", "Watch")
		defer w.Clients["order-green-2"].Activity().Track("", "Watch").End()
		if _, err := w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		_, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
		if blockers := mustFail[*WaitError](t, err, "order-blue-1", "1 blue requests in flight: Watch (2m)").Holds; len(blockers) != 1 {
			t.Errorf("got blockers %v, want only the stream on blue", blockers)
		}
		w.runAfter(30*time.Second, stream.End)
		if c, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil || !c.Drained {
			t.Errorf("after the end of the stream: got %+v, %v, want a certificate", c, err)
		}
	})
}

func TestCloseSucceedsIfStreamEndsOnDrainSignal(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		blue, green := w.Clients["order-blue-1"], w.Clients["order-green-2"]
		stream, draining := blue.Activity().Track("", "Watch"), blue.Draining()
		go func() {
			defer stream.End()
			select {
			case <-draining:
			case <-w.ctx.Done():
			}
		}()
		wantDraining := func(when string, err error, want bool) {
			t.Helper()
			if err != nil {
				t.Fatalf("%s: %v", when, err)
			}
			if b, g := isClosed(blue.Draining()), isClosed(green.Draining()); b != want || g {
				t.Errorf("%s: blue drains: %t, green: %t, want %t and false", when, b, g, want)
			}
		}
		_, err := w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
		wantDraining("activate", err, false)
		_, err = w.store.Close(w.ctx, "checkout", sdk.Blue)
		wantDraining("close", err, true)
		_, err = w.store.Open(w.ctx, "checkout", sdk.Blue)
		wantDraining("open", err, true)
		_, err = w.store.Share(w.ctx, "checkout", sdk.Both(1))
		wantDraining("share", err, false)
	})
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
