package sdk

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// withRulesFromLastGoodFile runs f with a process that follows channel shop from its last-good file, active at
// revision 5, because the source was unreachable. When f starts, the source is reachable again.
// It contains doc for shop and an index without shop. listed defines whether the index in the
// file contains shop.
func withRulesFromLastGoodFile(t *testing.T, away time.Duration, listed bool, doc string, f func(t *testing.T, w *testClient)) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rules.yaml")
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel(withName("other", "mail")))
		index := *w.index
		w.putIndex()
		w.source.Put(ChannelDataID("shop"), doc)
		file := &lastGoodRules{Index: document(t, w.index), Channels: map[string]string{"shop": document(t, channel(withRevision(5)))}}
		if listed {
			index.Channels = map[string]int64{"shop": 5}
			file.Index = document(t, &index)
		}
		if err := file.write(path); err != nil {
			t.Fatal(err)
		}
		w.source.SetError(errDown)
		w.start(WithLastGoodFile(path))
		defer w.stop()
		time.Sleep(away)
		w.wantRevision(5)
		w.source.SetError(nil)
		time.Sleep(maxRetryDelay)
		f(t, w)
	})
}

// TestLastGoodChannelMissingFromIndex: a release from the last-good file ends if the index does not name the
// channel and its document does not show an active release. The missing entry in the index alone
// does not end it.
func TestLastGoodChannelMissingFromIndex(t *testing.T) {
	const soon, late = 30 * time.Second, time.Minute // before and after the next poll
	tombstone := channel(withRevision(7), makeIdle, func(c *Channel) { c.Services = nil })
	for _, tt := range []struct {
		name    string
		away    time.Duration
		listed  bool
		doc     string
		active  int64 // revision; 0: the release has ended
		problem string
	}{
		{"deleted", soon, true, document(t, tombstone), 0, ""},
		{"deleted, later", late, true, document(t, tombstone), 0, ""},
		{"deleted, the file has the same index", soon, false, document(t, tombstone), 0, ""},
		{"gone", soon, true, "", 0, ""},
		{"gone, later", late, true, "", 0, ""},
		{"gone, the file has the same index", soon, false, "", 0, ""},
		{"goes on", soon, true, document(t, channel(withRevision(6))), 6, "not in the index"},
		{"goes on, later", late, true, document(t, channel(withRevision(6))), 6, "not in the index"},
		{"as in the file", soon, true, document(t, channel(withRevision(5))), 5, "not in the index"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withRulesFromLastGoodFile(t, tt.away, tt.listed, tt.doc, func(t *testing.T, w *testClient) {
				w.wantProblem(tt.problem)
				got := int64(0)
				if ch := w.client.Rules().ActiveChannel("order"); ch != nil {
					got = ch.Revision
				}
				if got != tt.active {
					t.Errorf("follows a release at revision %d, want %d", got, tt.active)
				}
				before := w.source.loadCount(ChannelDataID("shop"))
				time.Sleep(time.Hour)
				if n := w.source.loadCount(ChannelDataID("shop")) - before; n != 0 {
					t.Errorf("read %d times more in an hour, want 0", n)
				}
			})
		})
	}
}

// TestInvalidDocumentDoesNotEndLastGoodRelease: an invalid document does not end a release.
func TestInvalidDocumentDoesNotEndLastGoodRelease(t *testing.T) {
	withRulesFromLastGoodFile(t, 30*time.Second, true, "broken: [", func(t *testing.T, w *testClient) {
		w.wantRevision(5)
		before := w.source.loadCount(ChannelDataID("shop"))
		for range 100 {
			w.client.Recheck()
			synctest.Wait()
		}
		if n := w.source.loadCount(ChannelDataID("shop")) - before; n != 0 {
			t.Errorf("read %d times by Recheck, want 0", n)
		}
		w.pushDocument("")
		time.Sleep(time.Minute)
		w.wantRevision(0)
	})
}

// TestLastGoodChannelsNotInIndexAreIgnored: the process has read the index but not one of its channels. It ignores
// channels in the file that the index does not name.
func TestLastGoodChannelsNotInIndexAreIgnored(t *testing.T) {
	other := channel(withName("other", "other"))
	path := lastGoodFile(t, channel(), other)
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, other)
		w.putIndex()
		w.put(channel(withRevision(7), makeIdle, func(c *Channel) { c.Services = nil })) // shop was deleted
		w.source.failingDataIDs[ChannelDataID("other")] = true
		c := w.start(WithLastGoodFile(path))
		defer w.stop()
		time.Sleep(30 * time.Second)
		w.wantRevision(0)
		w.wantProblem("")
		if c.Rules().Channel("other") == nil {
			t.Error("channel other is not followed from the file")
		}
	})
}
