package store

import (
	"encoding/base64"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// A guest can use a colour that has no share. A colour that closes loses its guests.
func TestGuestsUseColorWithoutShareUntilItCloses(t *testing.T) {
	key := base64.StdEncoding.EncodeToString(make([]byte, 32))
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		ann := sdk.Guest{Name: "ann", Color: sdk.Blue, Until: time.Now().Add(24 * time.Hour)}
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		if _, err := w.store.Admit(w.ctx, "checkout", ann, key, false); err == nil {
			t.Error("a guest of a colour that is out")
		}
		must(t)(w.store.Open(w.ctx, "checkout", sdk.Blue))
		must(t)(w.store.Admit(w.ctx, "checkout", ann, key, false))
		doc := w.doc()
		if doc.Stage.Blue != sdk.Registered || doc.Share.Blue != 0 || len(doc.Passes.Guests) != 1 || doc.Passes.Guests[0].By != "ann@desk" {
			t.Errorf("%+v", doc.Channel)
		}
		must(t)(w.store.Admit(w.ctx, "checkout", ann, key, true))
		if doc = w.doc(); doc.Stage.Blue != sdk.Consuming || doc.Share.Blue != 0 || len(doc.Passes.Guests) != 1 {
			t.Errorf("with messages: %+v", doc.Channel)
		}
		if _, err := w.store.Dismiss(w.ctx, "checkout", "bob"); err == nil {
			t.Error("bob, who is no guest, is dismissed")
		}
		must(t)(w.store.Dismiss(w.ctx, "checkout", "ann"))
		if doc = w.doc(); doc.Passes != nil || len(doc.Requires) != 0 {
			t.Errorf("after the last guest: %+v", doc.Channel)
		}
		for name, end := range map[string]func() error{
			"close": func() error { _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); return err },
			"abort": func() error { _, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false); return err },
			"hard":  func() error { _, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, true); return err },
			"zero":  func() error { _, err := w.store.Zero(w.ctx, "checkout", sdk.Blue, ""); return err },
		} {
			if w.doc().Stage.Blue == sdk.Out {
				must(t)(w.store.Open(w.ctx, "checkout", sdk.Blue))
			}
			if w.doc().Zero != nil {
				must(t)(w.store.With(WithNote("x")).Lift(w.ctx, "checkout"))
			}
			must(t)(w.store.Admit(w.ctx, "checkout", ann, key, false))
			if err := end(); err != nil || w.doc().Passes != nil {
				t.Errorf("%s: %v, passes %+v", name, err, w.doc().Passes)
			}
		}
	})
}
