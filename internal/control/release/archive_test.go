package release

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestNewReleaseArchivesPreviousRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(quickPlan+"verify: {manual: true}\n", record.Waiting)
		if _, err := w.newRunner().Abort(t.Context(), "checkout", "ticket-4711"); err != nil {
			t.Fatal(err)
		}
		want := w.submitAndRun(record.GiveUp, record.GivenUp)
		w.beginAndRun(withReleaseName(quickPlan, "r2"), record.Completed)
		got, err := w.newRunner().Find(t.Context(), "checkout", "r1")
		if err != nil || got.StoredText() != want.StoredText() {
			t.Fatalf("got %v, %+v, want %+v", err, got, want)
		}
		if s, drains := got.Summary(), got.Facts.Drains; s.Why.String() != "ticket-4711" || s.By != "ann" || len(drains) != 2 || drains[1].Color != sdk.Blue || !drains[1].IsDrained || drains[1].Processes != 5 {
			t.Errorf("got %+v with the certificates %+v", s, drains)
		}
	})
}

func TestChannelKeepsFiftyReleases(t *testing.T) {
	tier.Slow(t)
	withCluster(t, func(t *testing.T, w *testCluster) {
		const n = maxKeptReleases + 3
		for i := 1; i <= n; i++ {
			if _, err := w.newRunner().Begin(t.Context(), withReleaseName(quickPlan, fmt.Sprint("r", i))); err != nil {
				t.Fatal(err)
			}
			rec, err := w.newRunner().Abort(t.Context(), "checkout", fmt.Sprint("reason ", i))
			if err == nil && i%7 == 0 { // as by a release that is then refused
				err = w.newRunner().archiveRelease(t.Context(), rec, rec)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		all, err := w.newRunner().Releases(t.Context(), "checkout")
		if err != nil || len(all) != maxKeptReleases {
			t.Fatalf("got %v, %d releases", err, len(all))
		}
		for i, s := range all {
			rec, err := w.newRunner().Find(t.Context(), "checkout", fmt.Sprint("r", n-i))
			if err != nil || !reflect.DeepEqual(rec.Summary(), s) || s.Why.String() != fmt.Sprint("reason ", n-i) {
				t.Errorf("release %d: got %v, %+v", n-i, err, s)
			}
		}
		if _, err := w.newRunner().Find(t.Context(), "checkout", "r3"); !errors.Is(err, record.ErrNoRelease) {
			t.Errorf("got %v, want %v", err, record.ErrNoRelease)
		}
	})
}

func TestReleasesAreListedWithoutALastRecord(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		rec := w.beginAndRun(quickPlan, record.Completed)
		r := NewRunner(store.New(store.NewMemory()))
		for range 2 {
			if err := r.Archive(t.Context(), "checkout", rec.StoredText()); err != nil {
				t.Fatal(err)
			}
		}
		if all, err := r.Releases(t.Context(), "checkout"); err != nil || len(all) != 1 {
			t.Errorf("got %v, %v; want the archived release", all, err)
		}
		if _, err := r.Find(t.Context(), "checkout", "r1"); err != nil {
			t.Error(err)
		}
	})
}
