package store

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestAbortTakesColorOutWithinItsLimit(t *testing.T) {
	tests := []struct {
		name   string
		busy   bool
		hard   bool
		within time.Duration
	}{
		{"silent", false, false, 30 * time.Second},
		{"busy colour is taken out at the limit", true, false, 36 * time.Second},
		{"hard", true, true, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				gateway := w.startRelease()
				if tt.busy {
					w.requestCounter(gateway).Begin(sdk.Blue)
				}
				w.events = nil
				began := time.Now()
				var firstAt, outAt time.Duration
				steps := 0
				store := w.store.With(WithObserver(func(e Event) {
					p, ok := e.(Published)
					if !ok || outAt > 0 {
						return
					}
					steps++
					if steps == 1 {
						firstAt = time.Since(began)
					}
					if p.Stage.Blue == sdk.Out {
						outAt = max(1, time.Since(began))
					}
				}))
				cert, err := store.Abort(w.ctx, "checkout", sdk.Blue, tt.hard)
				if err != nil {
					t.Fatalf("%v\n%s", err, w.eventLog())
				}
				if firstAt != 0 || outAt > max(1, tt.within) {
					t.Errorf("first publish after %s, out after %s, want 0 and at most %s", firstAt, outAt, tt.within)
				}
				if !cert.Drained || w.doc().Stage.Green != sdk.Full {
					t.Errorf("got %+v", cert)
				}
			})
		})
	}
}

// An abort takes effect even if only the channel's document can be read.
func TestAbortWorksWithoutReadableReports(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		w.memory.Put(catalog.Index, "broken: [")
		w.memory.Put(catalog.History+"checkout", "broken: [")
		w.store.backend = partialReportsBackend{w.memory}
		_, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false)
		if err == nil || !strings.Contains(err.Error(), "is published, but not in the index") {
			t.Errorf("got %v, want an error that says what happened", err)
		}
		if doc := w.doc(); doc.Share != share(0, 1) || doc.Stage.Blue != sdk.Registered {
			t.Errorf("got %+v, want no share for blue", doc.Channel)
		}
	})
}

// The only colour that is in cannot be aborted.
func TestAbortRefusesTheOnlyServingColor(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Green); err != nil {
			t.Fatal(err)
		}
		for _, hard := range []bool{false, true} {
			_, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, hard)
			if e := mustFail[*transition.RuleError](t, err, "green is at stage out"); e.Rule != transition.RuleS2 {
				t.Errorf("got rule %s, want S2", e.Rule)
			}
		}
	})
}

// A hard abort does not wait, so it needs an earlier proof that the other colour is in.
func TestHardAbortNeedsProofThatOtherColorServes(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		w.store = New(w.memory, WithAuthor("bob@desk")) // without any earlier report
		for boot, c := range w.Clients {
			if c.Identity().Color == sdk.Green {
				w.memory.RemoveAgent(boot)
			}
		}
		_, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, true)
		_ = mustFail[*transition.RuleError](t, err, "order/green down")
		_, err = w.store.With(WithReplicas(map[string]int{"order": 0, "payment": 0})).Abort(w.ctx, "checkout", sdk.Blue, true)
		if e := mustFail[*transition.RuleError](t, err, "some green processes have not converged"); e.Rule != transition.RuleS2 {
			t.Errorf("got rule %s, want S2", e.Rule)
		}
	})
}
