package store

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// While one operator drains a colour, steps of other operators that would bring it back are
// refused.
func TestOtherOperatorCannotReverseADrain(t *testing.T) {
	for name, step := range map[string]func(*testCluster, *Store) error{
		"share":   func(w *testCluster, s *Store) error { _, err := s.Share(w.ctx, "checkout", share(1, 1)); return err },
		"promote": func(w *testCluster, s *Store) error { _, err := s.Promote(w.ctx, "checkout", sdk.Blue); return err },
		"finish":  func(w *testCluster, s *Store) error { _, err := s.Finish(w.ctx, "checkout"); return err },
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startRelease()
				closed := make(chan error, 1)
				go func() {
					_, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
					closed <- err
				}()
				for !strings.HasPrefix(w.doc().Publish.Note, "close blue") {
					<-time.After(10 * time.Millisecond)
				}
				bob := w.store.With(WithAuthor("bob@laptop"))
				for w.doc().Stage.Blue != sdk.Out { // at each stage of the close
					_ = mustFail[*transition.RuleError](t, step(w, bob), "ann@desk has been draining blue since", "--force")
					<-time.After(10 * time.Millisecond)
				}
				if err := <-closed; err != nil {
					t.Fatalf("close: %v", err)
				}
				if err := step(w, bob); err == nil || strings.Contains(err.Error(), "drains") {
					t.Errorf("after the close: %v, want what a closed colour says", err)
				}
			})
		})
	}
}

// A drain that was given up does not block other operators after the timeout.
func TestAbandonedDrainStopsBlockingAfterTimeout(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		next, err := transition.StopNewRequests(w.doc().Channel, sdk.Blue)
		if err != nil {
			t.Fatal(err)
		}
		next.Drains = next.Drains.With(sdk.Blue, sdk.Drain{By: "ann@desk", Since: time.Now()})
		if _, err := w.store.publishChannel(w.ctx, next, w.doc().Text, message.Text("close blue: no new decisions")); err != nil {
			t.Fatal(err)
		}
		bob := w.store.With(WithAuthor("bob@laptop"))
		if _, err := bob.Share(w.ctx, "checkout", share(1, 1)); err == nil {
			t.Error("share during the drain: no error")
		}
		<-time.After(w.store.settings.Timeout + time.Second)
		if _, err := bob.Share(w.ctx, "checkout", share(1, 1)); err != nil {
			t.Errorf("share after the drain was given up: %v", err)
		}
	})
}

func TestConflictNamesAuthorAndChange(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		r, err := beginOperation(w.ctx, w.store, "checkout")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.store.With(WithAuthor("bob@laptop")).Share(w.ctx, "checkout", share(1, 3)); err != nil {
			t.Fatal(err)
		}
		next, err := transition.SetShare(r.doc.Channel, share(1, 1))
		err = r.Publish(w.ctx, next, err, message.Text("share 1:1"))
		if !errors.Is(err, sdk.ErrConflict) || !strings.Contains(err.Error(), "by bob@laptop (share 1:3)") {
			t.Errorf("got %v, want a conflict that says who has published what", err)
		}
	})
}

func TestStatusCountsMissingProcessAsExpected(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		all, err := w.store.Status(w.ctx, "checkout")
		if err != nil {
			t.Fatal(err)
		}
		w.disconnect(gateway)
		st, err := w.store.Status(w.ctx, "checkout")
		if err != nil {
			t.Fatal(err)
		}
		if st.Converged != all.Converged-1 || st.Expected() != all.Expected() {
			t.Errorf("%d of %d converged after one process was killed, want %d of %d", st.Converged, st.Expected(), all.Converged-1, all.Expected())
		}
	})
}

// Configure, Delete and Repair publish without an operation.
func TestConflictOutsideAnOperationNamesAuthor(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		stale := w.doc()
		if _, err := w.newController().Configure(w.ctx, "checkout", Basics{WhenEmpty: sdk.Fail}); err != nil {
			t.Fatal(err)
		}
		_, err := w.store.publishChannel(w.ctx, transition.NextRevision(stale.Channel), stale.Text, message.Text("delete"))
		if want := "revision 2 by bob@desk (configure)"; !errors.Is(err, sdk.ErrConflict) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a conflict with %q", err, want)
		}
	})
}
