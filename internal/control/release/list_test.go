package release

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestListNamesServicesAndOperators(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(quickPlan+"verify: {manual: true}\n", record.Waiting)
		if _, err := NewRunner(w.newRunner().store, WithAuthor("bob")).Abort(t.Context(), "checkout", ""); err != nil {
			t.Fatal(err)
		}
		if all, err := w.newRunner().Releases(t.Context(), "checkout"); err != nil || all[0].By != "ann" || all[0].EndedBy != "bob" {
			t.Errorf("got %v, %+v; want that ann has begun and bob has aborted", err, all)
		}
		w.submitAndRun(record.Retry, record.Waiting)
		first := w.submitAndRun(record.Continue, record.Completed)
		w.beginAndRun(withReleaseName(quickPlan, "r2"), record.Completed)
		r := w.newRunner()
		want, err := r.Releases(t.Context(), "checkout")
		if err != nil || len(want) != 2 || want[1].EndedBy != "" || fmt.Sprint(want[1].Services) != "[order v1 → v2 payment v1 → v2]" {
			t.Fatalf("got %v, %+v", err, want)
		}
		if got, err := r.ReleasesSince(t.Context(), first.Since.Add(time.Second), "checkout", "unused"); err != nil || !reflect.DeepEqual(got, want[:1]) {
			t.Errorf("got %v, %+v; want only r2", err, got)
		}

		edit := func(dataID string, f func(string) string) {
			if err := r.store.Edit(t.Context(), dataID, func(text string) (string, error) { return f(text), nil }); err != nil {
				t.Fatal(err)
			}
		}
		edit(catalog.Archive+"checkout", func(text string) string { // as versions before 0.10.0 have stored it
			return regexp.MustCompile(`(?m)^ +details:.*\n`).ReplaceAllString(text, "")
		})
		if got, err := r.Releases(t.Context(), "checkout"); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("with an old list: got %v, %+v; want %+v", err, got, want)
		}
		edit(archiveSlotDataID("checkout", 0), func(string) string { return "damaged" })
		want[1].Details = record.Details{}
		if got, err := r.Releases(t.Context(), "checkout"); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("with a damaged record: got %v, %+v; want %+v", err, got, want)
		}
	})
}

func TestListOfLargeReleasesFitsItsDocument(t *testing.T) {
	tier.Slow(t)
	var list archiveList
	services := slices.Repeat([]record.ReleasedService{{Name: "order", From: strings.Repeat("a", 40), To: strings.Repeat("b", 40)}}, 100)
	for i := range maxKeptReleases {
		list = list.withRelease(record.Summary{Release: fmt.Sprint("r", i), Services: services})
	}
	text, err := list.render()
	if err != nil || len(text) > documents.MaxStoredBytes {
		t.Fatalf("got %v, %d bytes", err, len(text))
	}
	if got, err := parseArchiveList("checkout", text); err != nil || len(got.Releases) != maxKeptReleases-1 || len(got.Releases[maxKeptReleases-2].Services) != len(services) {
		t.Errorf("got %v; want all entries, and the services of the newest", err)
	}
}
