package sdk

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
)

// withClient runs f on a client that follows channel shop at revision 5.
func withClient(t *testing.T, f func(t *testing.T, w *testClient)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel(withRevision(5)))
		w.start()
		defer w.stop()
		w.wantRevision(5)
		f(t, w)
	})
}

// pushDocument sends the documents to the client as pushes. Later loads return them too.
func (w *testClient) pushDocument(text string) { w.source.Put(ChannelDataID("shop"), text) }

func TestRefusedDocuments(t *testing.T) {
	rev := func(r int64, edit ...func(*Channel)) string {
		doc, err := channel(append(edit, withRevision(r))...).Document()
		if err != nil {
			panic(err)
		}
		return doc
	}
	tests := []struct{ name, doc, problem string }{
		{"broken YAML", "share: {", "invalid document"},
		{"unknown requires", rev(6, func(c *Channel) { c.Requires = []string{"teleport"} }), "teleport"},
		{"both shares 0", rev(6, withShare(0, 0)), "both shares are 0"},
		{"share below consuming", rev(6, withStage(Registered, Full)), "the colour is at stage registered"},
		{"no colour at full", rev(6, withStage(Consuming, Consuming)), "at least one colour must be at stage full"},
		{"the document's revision is older than the revision in use", rev(4), follow.ErrOlderRevision.Error()},
		{"the document has changed without a new revision", rev(5, withShare(1, 9)), follow.ErrSameRevision.Error()},
		{"deleted", "", follow.ErrGone.Error()},
		{"another channel's", rev(6, withName("other", "order")), ErrWrongName.Error()},
		{"1 MB", rev(6) + string(make([]byte, 1<<20)), ErrTooLarge.Error()},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withClient(t, func(t *testing.T, w *testClient) {
				w.pushDocument(tt.doc)
				w.wantRevision(5)
				w.wantProblem(tt.problem)
				loads := w.source.loadCount(ChannelDataID("shop"))
				applied := w.client.Stats().Applied
				for range 10 {
					w.client.Recheck()
					synctest.Wait()
				}
				if got := w.source.loadCount(ChannelDataID("shop")) - loads; got != 0 {
					t.Errorf("loaded %d times by Recheck, want 0", got)
				}
				w.pushDocument(tt.doc)
				time.Sleep(time.Hour)
				synctest.Wait()
				stats := w.client.Stats()
				if got := w.log.count("was refused"); got != 1 || stats.Refused != 1 || stats.Applied != applied {
					t.Errorf("logged %d times, refused %d, applied %d more; want 1, 1, 0", got, stats.Refused, stats.Applied-applied)
				}
				w.pushDocument(rev(7))
				w.wantRevision(7)
				w.wantProblem("")
			})
		})
	}
}

// TestRestoringDocumentClearsProblem: if the followed text of a channel or of the index is restored, the
// problem ends, even if the push is lost.
func TestRestoringDocumentClearsProblem(t *testing.T) {
	for _, lost := range []bool{false, true} {
		for _, dataID := range []string{catalog.Index, ChannelDataID("shop")} {
			t.Run(fmt.Sprintf("%s lost=%v", dataID, lost), func(t *testing.T) {
				withClient(t, func(t *testing.T, w *testClient) {
					good, _ := w.source.Load(t.Context(), dataID)
					w.source.Put(dataID, "broken: [")
					w.wantProblem("invalid document")
					w.source.set(func() { w.source.dropsPushes = lost })
					w.source.Put(dataID, good)
					if lost {
						time.Sleep(time.Minute)
					}
					w.wantRevision(5)
					w.wantProblem("")
				})
			})
		}
	}
}

// TestLatePushIsIgnored: the client ignores a push that arrives after a newer one and reports no problem.
func TestLatePushIsIgnored(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		six, seven := document(t, channel(withRevision(6))), document(t, channel(withRevision(7)))
		w.pushDocument(seven)
		w.wantRevision(7)
		w.source.replay(ChannelDataID("shop"), six)
		w.wantRevision(7)
		w.wantProblem("")
		// Both pushes wait in the inbox in the wrong order.
		eight, nine := document(t, channel(withRevision(8))), document(t, channel(withRevision(9)))
		w.source.set(func() { w.source.dropsPushes = true })
		w.pushDocument(nine)
		w.source.set(func() { w.source.dropsPushes = false })
		w.withRunLoopBlocked(func() {
			w.source.replay(ChannelDataID("shop"), nine)
			w.source.replay(ChannelDataID("shop"), eight)
		})
		w.wantRevision(9)
		w.wantProblem("")
	})
}

// withRunLoopBlocked blocks the run loop during f, so that the pushes of f arrive together.
func (w *testClient) withRunLoopBlocked(f func()) {
	done := make(chan struct{})
	defer close(done)
	w.client.AddPart("busy", PartFunc(func(*Channel) []Blocker { <-done; return nil }))
	synctest.Wait()
	f()
}

// replay pushes a content without changing the result of a load.
func (s *countingSource) replay(dataID, content string) {
	s.MemorySource.mu.Lock()
	calls := make([]func(string), 0, 1)
	for _, w := range s.watchers[dataID] {
		calls = append(calls, w)
	}
	s.MemorySource.mu.Unlock()
	for _, call := range calls {
		call(content)
	}
}

func TestRulesAreKeptDuringSourceOutage(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		w.source.SetError(errDown)
		before := w.source.totalLoads()
		time.Sleep(time.Hour)
		w.wantRevision(5)
		w.wantProblem("")
		if w.client.Rules().Origin() != FromSource || !w.client.Converged("shop") {
			t.Error("a client that lost its source must keep what it has")
		}
		if loads, errs := w.source.totalLoads()-before, w.client.Stats().LoadErrors; loads > 3600/5+10 || errs == 0 {
			t.Errorf("%d loads and %d errors in an hour, want at most one per 5s", loads, errs)
		}
		before = w.source.totalLoads()
		for range 1000 {
			w.client.Recheck()
			synctest.Wait()
		}
		if got := w.source.totalLoads() - before; got != 0 {
			t.Errorf("%d loads by Recheck while the source is down, want 0", got)
		}
		w.source.set(func() { w.source.dropsPushes = true })
		w.publish(channel(withRevision(6)))
		w.source.SetError(nil)
		time.Sleep(maxRetryDelay)
		w.wantRevision(6)
	})
}

func TestLostPushIsHealedByThePoll(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		w.source.set(func() { w.source.dropsPushes = true })
		w.publish(channel(withRevision(6)))
		w.wantRevision(5)
		time.Sleep(time.Minute)
		w.wantRevision(6)
		before := w.source.totalLoads()
		time.Sleep(time.Hour)
		synctest.Wait()
		if got := w.source.totalLoads() - before; got < 60 || got > 120 {
			t.Errorf("%d loads in a quiet hour, want one of the index each 30–60s", got)
		}
	})
}

func TestNewerIndexLoadsTheChannel(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		w.source.set(func() { w.source.dropsPushes = true })
		w.put(channel(withRevision(6)))
		w.source.set(func() { w.source.dropsPushes = false })
		w.wantRevision(5)
		w.index.Channels["shop"] = 6
		w.putIndex()
		w.wantRevision(6)
		w.publish(channel(withName("new", "mail")))
		synctest.Wait()
		if w.client.Rules().Channel("new") == nil {
			t.Error("a channel that is new in the index is not followed")
		}
	})
}

// TestWatchFailsForAWhile: if a watch fails, a later poll starts it.
func TestWatchFailsForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel(withRevision(5)))
		w.source.watchFails = true
		w.start()
		defer w.stop()
		w.wantRevision(5)
		w.put(channel(withRevision(6)))
		w.wantRevision(5)
		w.source.set(func() { w.source.watchFails = false })
		time.Sleep(time.Minute)
		w.put(channel(withRevision(7)))
		w.wantRevision(7)
	})
}

// TestOutdatedChannelIsReadOncePerPoll: a channel may differ from the index because its document is
// invalid or old. The client reads it again only on a poll, not each time that the run loop wakes
// up.
func TestOutdatedChannelIsReadOncePerPoll(t *testing.T) {
	for name, doc := range map[string]string{"broken": "broken: [", "old": document(t, channel(withRevision(5)))} {
		t.Run(name, func(t *testing.T) {
			withClient(t, func(t *testing.T, w *testClient) {
				w.source.set(func() { w.source.dropsPushes = true })
				w.pushDocument(doc)
				w.source.set(func() { w.source.dropsPushes = false })
				w.index.Channels["shop"] = 6
				w.putIndex()
				synctest.Wait()
				before := w.source.loadCount(ChannelDataID("shop"))
				for range 100 {
					w.client.Recheck()
					synctest.Wait()
				}
				if got := w.source.loadCount(ChannelDataID("shop")) - before; got != 0 {
					t.Errorf("%d reads by Recheck, want 0", got)
				}
				time.Sleep(10 * time.Minute)
				synctest.Wait()
				if got := w.source.loadCount(ChannelDataID("shop")) - before; got < 10 || got > 20 {
					t.Errorf("%d reads in 10 minutes, want one at each poll", got)
				}
			})
		})
	}
}

// TestLoadFailsForAWhile: if the source fails to return a channel of the index, the client
// retries and keeps the watch.
func TestLoadFailsForAWhile(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		w.source.set(func() { w.source.failingDataIDs[ChannelDataID("new")] = true })
		w.publish(channel(withName("new", "mail")))
		time.Sleep(time.Minute)
		w.wantRevision(5)
		before := w.source.totalLoads()
		for range 1000 {
			w.client.Recheck()
			synctest.Wait()
		}
		if got := w.source.totalLoads() - before; got != 0 {
			t.Errorf("%d loads by Recheck while the source fails, want 0", got)
		}
		w.publish(channel(withRevision(6))) // other channels still change
		w.wantRevision(6)
		w.source.set(func() { w.source.failingDataIDs = map[string]bool{} })
		time.Sleep(maxRetryDelay)
		synctest.Wait()
		if w.client.Rules().Channel("new") == nil {
			t.Error("the channel was not read when the source answered again")
		}
	})
}

func TestChannelsThatLeaveTheIndex(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		w.publish(channel(makeIdle, withName("gone", "mail")))
		w.publish(channel(withName("kept", "stock")))
		synctest.Wait()
		delete(w.index.Channels, "gone")
		delete(w.index.Channels, "kept")
		w.withRunLoopBlocked(func() {
			w.source.replay(ChannelDataID("gone"), "")
			w.source.replay(catalog.Index, document(t, indexOf(100, w.index.Channels)))
		})
		w.wantProblem("not in the index")
		r := w.client.Rules()
		if r.Channel("gone") != nil || r.Channel("kept") == nil || r.Channel("shop") == nil {
			t.Errorf("channels %v, want kept and shop", r.Channels())
		}
		if got := w.source.watcherCount(ChannelDataID("gone")); got != 0 {
			t.Errorf("%d watches of a channel that is gone, want 0", got)
		}
		w.put(channel(withName("kept", "stock"), withRevision(2)))
		w.wantProblem("not in the index")
		w.index.Revision = 100
		w.index.Channels["kept"] = 2
		w.putIndex()
		w.wantProblem("")
		w.put(channel(withName("kept", "stock"), withRevision(3)))
		synctest.Wait()
		if got := w.client.Rules().Channel("kept").Revision; got != 3 {
			t.Errorf("a channel that came back is at revision %d, want 3", got)
		}
	})
}

func (s *countingSource) watcherCount(dataID string) int {
	s.MemorySource.mu.Lock()
	defer s.MemorySource.mu.Unlock()
	return len(s.watchers[dataID])
}

func TestOlderOrMissingIndex(t *testing.T) {
	for name, tt := range map[string]struct{ doc, problem string }{
		"back":  {"apiVersion: bluegreen/v1\nrevision: 1\n", follow.ErrOlderRevision.Error()},
		"other": {"apiVersion: bluegreen/v1\nrevision: 2\n", follow.ErrSameRevision.Error()},
		"gone":  {"", follow.ErrGone.Error()},
		"two":   {"apiVersion: bluegreen/v1\nrevision: 0\nchannels: {A: 0, B: 0, C: 0}\n", "revision"},
	} {
		t.Run(name, func(t *testing.T) {
			withClient(t, func(t *testing.T, w *testClient) {
				w.putIndex() // revision 2
				w.source.Put(catalog.Index, tt.doc)
				time.Sleep(time.Hour)
				w.wantRevision(5)
				w.wantProblem(tt.problem)
				if got := w.log.count("was refused"); got != 1 {
					t.Errorf("logged %d times, want once", got)
				}
				if got := w.client.State().Problems; len(got) != 1 {
					t.Errorf("the report's problems %v, want one", got)
				}
				w.putIndex()
				w.wantProblem("")
			})
		})
	}
}
