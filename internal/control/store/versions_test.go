package store

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// hasProblem reports whether lint finds a problem with the text.
func (w *testCluster) hasProblem(text string) bool {
	w.t.Helper()
	found, err := w.store.Lint(w.ctx)
	if err != nil {
		w.t.Fatal(err)
	}
	return slices.ContainsFunc(found, func(f Finding) bool { return f.Severity == SeverityProblem && strings.Contains(f.String(), text) })
}

func TestWrongVersionBlocksEveryStep(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		w.start("order", sdk.Green, "v2")
		<-time.After(time.Minute)
		const want = `outdated has version "v2", but this release expects colour green to have version "v1"`
		if !w.hasProblem(want) {
			t.Error("lint does not name the process")
		}
		before := w.doc().Revision
		_, err := w.store.Share(w.ctx, "checkout", sdk.PerColor[int]{Blue: 1, Green: 9})
		_ = mustFail[*WaitError](t, err, want)
		_, err = w.store.Close(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*WaitError](t, err, want)
		if got := w.doc().Revision; got != before {
			t.Errorf("revision = %d, want %d", got, before)
		}
		if _, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false); err != nil || !w.hasEvent("stop these processes", want) {
			t.Errorf("abort: %v, want a warning:\n%s", err, w.eventLog())
		}
		_, err = w.store.Open(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*WaitError](t, err, want)

		if _, err := w.store.With(WithMixedVersions(true)).Open(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		if !w.doc().IsExpectedVersion("order", sdk.Green, "v2") || w.hasProblem(want) {
			t.Errorf("the accepted version is still wrong: %v", w.doc().Versions)
		}
	})
}

func TestAbortFailsIfTheOldCodeIsGone(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		w.Upgrade(sdk.Green, "v2")
		<-time.After(time.Minute)
		_, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false)
		if err == nil || !strings.Contains(err.Error(), "do not reach the old code") || w.doc().Stage.Blue != sdk.Out {
			t.Errorf("got %v with blue %s, want an error after blue is out", err, w.doc().Stage.Blue)
		}
	})
}
