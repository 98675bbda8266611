package store

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// createMisspelledChannel starts processes of greeter and creates a channel with the service Greeter.
func createMisspelledChannel(w *testCluster) *Store {
	w.t.Helper()
	for _, c := range sdk.Colors {
		w.start("greeter", c, "v1")
	}
	w.start("gateway", sdk.Neutral, "v1")
	<-time.After(time.Minute) // they have reported
	if _, err := w.store.Create(w.ctx, "checkout", []string{"Greeter"}); err != nil {
		w.t.Fatal(err)
	}
	return w.newController()
}

// A channel with a service that has no process causes a warning, and cannot start a release.
func TestServiceWithoutProcessesBlocksActivation(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		s := createMisspelledChannel(w)
		const meant = "no process reports as service Greeter; did you mean greeter?"
		if !w.hasEvent(meant) {
			t.Errorf("create says nothing of it:\n%s", w.eventLog())
		}
		findings, err := s.Lint(w.ctx)
		if err != nil || len(findings) != 1 || !strings.Contains(findings[0].String(), meant) {
			t.Errorf("lint: %v, %v", findings, err)
		}
		before := w.doc().Text
		_, err = s.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
		_ = mustFail[*WaitError](t, err, "before anything is published", "Greeter/blue short 0 of 1 processes; did you mean greeter?")
		if w.doc().Text != before {
			t.Error("the release was published all the same")
		}
		if _, err := s.Configure(w.ctx, "checkout", Basics{Services: []string{"greeter"}}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Errorf("with the right name: %v", err)
		}
	})
}

// A release of a service that never had a process can end if it has not shifted any traffic.
func TestFinishSkipsServiceThatNeverHadProcesses(t *testing.T) {
	for name, moved := range map[string]bool{"as it began": false, "after traffic was moved": true} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				s := createMisspelledChannel(w)
				forced := s.With(WithForce(true))
				if _, err := forced.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
					t.Fatal(err)
				}
				if moved {
					if _, err := forced.Share(w.ctx, "checkout", share(1, 9)); err != nil {
						t.Fatal(err)
					}
				}
				_, err := w.newController().Finish(w.ctx, "checkout")
				if moved {
					_ = mustFail[*WaitError](t, err, "Greeter/blue short")
					return
				}
				if ix, _ := s.Index(w.ctx); err != nil || w.doc().IsActive() || len(ix.Owners) != 0 {
					t.Errorf("finish: %v; active %t, claimed %v", err, w.doc().IsActive(), ix.Owners)
				}
				if !w.hasEvent("no process has sent a report for the services Greeter") {
					t.Errorf("nothing is said of it:\n%s", w.eventLog())
				}
			})
		})
	}
}
