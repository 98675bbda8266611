package run

import (
	"errors"
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestNextReleaseKeepsTheLastOne(t *testing.T) {
	inCluster(t, func(t *testing.T, w *testCluster) {
		w.release(quickPlan+"verify: {manual: true}\n", Waiting)
		if _, err := w.runner().Abort(t.Context(), "checkout", "ticket-4711"); err != nil {
			t.Fatal(err)
		}
		want := w.say(GiveUp, GivenUp)
		w.release(named(quickPlan, "r2"), Completed)
		got, err := w.runner().Find(t.Context(), "checkout", "r1")
		if err != nil || got.text != want.text {
			t.Fatalf("got %v, %+v, want %+v", err, got, want)
		}
		if s, drains := got.Summary(), got.Facts.Drains; s.Why != "ticket-4711" || s.By != "ann" || len(drains) != 2 || drains[1].Color != sdk.Blue || !drains[1].IsDrained || drains[1].Processes != 5 {
			t.Errorf("got %+v with the certificates %+v", s, drains)
		}
	})
}

func TestChannelKeepsFiftyReleases(t *testing.T) {
	inCluster(t, func(t *testing.T, w *testCluster) {
		const n = maxReleases + 3
		for i := 1; i <= n; i++ {
			if _, err := w.runner().Begin(t.Context(), named(quickPlan, fmt.Sprint("r", i))); err != nil {
				t.Fatal(err)
			}
			rec, err := w.runner().Abort(t.Context(), "checkout", fmt.Sprint("reason ", i))
			if err == nil && i%7 == 0 { // as by a release that is then refused
				err = w.runner().archive(t.Context(), rec, rec)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		all, err := w.runner().Releases(t.Context(), "checkout")
		if err != nil || len(all) != maxReleases {
			t.Fatalf("got %v, %d releases", err, len(all))
		}
		for i, s := range all {
			rec, err := w.runner().Find(t.Context(), "checkout", fmt.Sprint("r", n-i))
			if err != nil || rec.Summary() != s || s.Why != fmt.Sprint("reason ", n-i) {
				t.Errorf("release %d: got %v, %+v", n-i, err, s)
			}
		}
		if _, err := w.runner().Find(t.Context(), "checkout", "r3"); !errors.Is(err, ErrNoRelease) {
			t.Errorf("got %v, want %v", err, ErrNoRelease)
		}
	})
}
