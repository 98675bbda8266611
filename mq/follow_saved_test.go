package mq

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/kept"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestDeletedHistoryIsRestoredAfterRestart(t *testing.T) {
	file := sdk.WithLastGoodFile(filepath.Join(t.TempDir(), "rules.yaml"))
	synctest.Test(t, func(t *testing.T) {
		w, id := newSubscriberCluster(t, idleChannel("a", "stock")), sdk.Identity{Service: "stock", Color: sdk.Green}
		open, _ := openAndClosedHistories(t)
		w.publish(open)
		text, _ := w.source.Load(t.Context(), catalog.Migrations)
		before := sdktest.NewClient(t, id, w.source, file)
		Follow(before)
		synctest.Wait()
		sdktest.Shutdown(t, before)

		w.source.Put(catalog.Migrations, "")
		client := sdktest.NewClient(t, id, w.source, file)
		f := Follow(client)
		if err := f.Loaded(t.Context()); err != nil || !f.History().IsOpen(sub) {
			t.Fatalf("got epoch %d, %v; want the history from before the restart", f.History().Epoch, err)
		}
		time.Sleep(5 * time.Minute)
		report := client.State()
		copies, _ := sdk.ReadSections[kept.Copy](&report, kept.Section)
		if len(copies) != 1 || len(report.Problems) != 1 {
			t.Fatalf("got copies %v and problems %q, want one of each", copies, report.Problems)
		}
		if got, err := copies[0].Text(); got != text {
			t.Errorf("the copy is %q, %v; want %q", got, err, text)
		}
		w.source.Put(catalog.Migrations, text)
		synctest.Wait()
		if got := client.State().Problems; len(got) > 0 || f.Problem() != nil {
			t.Errorf("after the restore: %q, %v", got, f.Problem())
		}
	})
}
