package store

import (
	"context"
	"errors"
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// A colour at zero gets no share from any operation until an operator lifts it.
func TestColorAtZeroGetsNoShareUntilLifted(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		must(t)(w.store.Share(w.ctx, "checkout", share(40, 60)))
		doc, err := w.store.Zero(w.ctx, "checkout", sdk.Blue, "errors")
		if err != nil || doc.Share != share(0, 60) || doc.Stage != stages(sdk.Registered, sdk.Full) || doc.Zero.By != "ann@desk" || doc.Zero.Why != "errors" {
			t.Fatalf("%+v, %v", doc.Channel, err)
		}
		again, err := w.store.Zero(w.ctx, "checkout", sdk.Blue, "errors still")
		if err != nil || again.Revision != doc.Revision {
			t.Errorf("a second time: revision %d, %v, want the same document", again.Revision, err)
		}
		for name, f := range map[string]func() error{
			"share":   func() error { _, err := w.store.Share(w.ctx, "checkout", share(1, 99)); return err },
			"finish":  func() error { _, err := w.store.Finish(w.ctx, "checkout"); return err },
			"undo":    func() error { _, err := w.store.Undo(w.ctx, "checkout", doc.Revision-1); return err },
			"other":   func() error { _, err := w.store.Zero(w.ctx, "checkout", sdk.Green, ""); return err },
			"runner":  func() error { _, err := w.store.With(WithFence(99), WithNote("x")).Lift(w.ctx, "checkout"); return err },
			"no note": func() error { _, err := w.store.Lift(w.ctx, "checkout"); return err },
		} {
			if f() == nil {
				t.Errorf("%s is possible at zero", name)
			}
		}
		if _, err := w.store.Lift(w.ctx, "checkout"); !errors.Is(err, ErrOperatorRequired) {
			t.Errorf("lift without a reason: %v", err)
		}
		must(t)(w.store.With(WithNote("fixed in 2.3.1")).Lift(w.ctx, "checkout"))
		must(t)(w.store.Share(w.ctx, "checkout", share(1, 99)))
	})
}

// Zero succeeds while another operator publishes steps of a ramp, and several calls publish it
// once.
func TestZeroSucceedsDuringConcurrentRamp(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		var all sync.WaitGroup
		all.Go(func() {
			for blue := range 30 {
				if _, err := w.store.Share(w.ctx, "checkout", share(blue+2, 100)); err != nil {
					return
				}
			}
			t.Error("the ramp has reached its end")
		})
		for range 3 { // as if several alerts arrive together
			all.Go(func() {
				<-time.After(300 * time.Millisecond)
				if _, err := w.store.Zero(w.ctx, "checkout", sdk.Blue, "errors"); err != nil {
					t.Errorf("zero: %v", err)
				}
			})
		}
		all.Wait()
		if doc, err := w.store.Document(w.ctx, "checkout"); err != nil || doc.Zero == nil || doc.Share.Blue != 0 {
			t.Errorf("%+v, %v", doc.Channel, err)
		}
	})
}

// must returns a function that fails the test if an operation returns an error.
func must(t *testing.T) func(Doc, error) {
	return func(_ Doc, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
}

// Renewed reports whether the old code is gone, also in a release with an abort.
func TestRenewedIsTrueOnlyAfterOldCodeIsReplaced(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		closes := func(c sdk.Color) func() error {
			return func() error { _, err := w.store.Close(w.ctx, "checkout", c); return err }
		}
		does := func(f func(context.Context, string, sdk.Color) (Doc, error), c sdk.Color) func() error {
			return func() error { _, err := f(w.ctx, "checkout", c); return err }
		}
		gets := func(blue, green int) func() error {
			return func() error { _, err := w.store.Share(w.ctx, "checkout", share(blue, green)); return err }
		}
		abort := func() error { _, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false); return err }
		restart := func() error {
			for boot, c := range maps.Clone(w.Clients) {
				if c.Identity().Color == sdk.Green {
					w.restart(boot)
				}
			}
			<-time.After(time.Minute) // the new processes have reported
			return nil
		}
		for i, step := range []struct {
			do   func() error
			want bool
		}{
			{closes(sdk.Blue), false}, {does(w.store.Open, sdk.Blue), false}, {gets(1, 0), false}, {does(w.store.Promote, sdk.Blue), false},
			{closes(sdk.Green), false}, {does(w.store.Open, sdk.Green), false}, {abort, false}, // green still has the old code
			{does(w.store.Open, sdk.Blue), false}, {gets(1, 0), false}, {does(w.store.Promote, sdk.Blue), false},
			{closes(sdk.Green), false}, {restart, false}, {does(w.store.Open, sdk.Green), true}, {gets(1, 1), true},
		} {
			if err := step.do(); err != nil {
				t.Fatalf("step %d: %v", i, err)
			}
			if got, err := w.store.Renewed(w.ctx, "checkout"); err != nil || got != step.want {
				t.Errorf("after step %d: got %t, %v, want %t", i, got, err, step.want)
			}
		}
	})
}
