package store

import (
	"errors"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestUndoRepublishesEarlierRules(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		before, err := w.store.Document(w.ctx, "checkout")
		if err != nil {
			t.Fatal(err)
		}
		for _, split := range []sdk.PerColor[int]{share(1, 3), share(1, 9)} {
			if _, err := w.store.Share(w.ctx, "checkout", split); err != nil {
				t.Fatal(err)
			}
		}
		doc, err := w.store.Undo(w.ctx, "checkout", 0)
		if err != nil || doc.Share != share(1, 3) || doc.Revision != before.Revision+3 {
			t.Fatalf("got %+v, %v, want 1:3 again", doc.Channel, err)
		}
		if doc, err = w.store.Undo(w.ctx, "checkout", before.Revision); err != nil || doc.Share != share(1, 1) {
			t.Fatalf("got %+v, %v, want 1:1 again", doc.Channel, err)
		}
		entries, err := w.store.History(w.ctx, "checkout")
		if err != nil || entries[len(entries)-1].Note != "undo to revision 2" {
			t.Errorf("got history %+v, %v", entries[len(entries)-1], err)
		}
		again, err := w.store.Undo(w.ctx, "checkout", before.Revision)
		if err != nil || again.Revision != doc.Revision {
			t.Errorf("a second time: got revision %d, %v, want none published", again.Revision, err)
		}
		_, err = w.store.Undo(w.ctx, "checkout", 99)
		_ = mustFail[*transition.RuleError](t, err, "revision 99 is not older than the current revision")
		if _, err = w.store.Undo(w.ctx, "checkout", 1); err == nil {
			t.Error("undone to before the release")
		}
		w.memory.Put(catalog.History+"checkout", "")
		if _, err = w.store.Undo(w.ctx, "checkout", 2); !errors.Is(err, ErrNotFound) {
			t.Errorf("without history: got %v", err)
		}
	})
}
