package sdk

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// TestRefreshIsCoalesced: many calls that report a newer revision cause one read.
func TestRefreshIsCoalesced(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		w.source.set(func() { w.source.dropsPushes = true })
		w.put(channel(withRevision(6)))
		before := w.source.loadCount(ChannelDataID("shop"))
		for range 1000 {
			w.client.Refresh("shop", 6)
		}
		w.wantRevision(6)
		w.client.Refresh("shop", 6)
		synctest.Wait()
		if got := w.source.loadCount(ChannelDataID("shop")) - before; got != 1 {
			t.Errorf("%d reads, want 1", got)
		}
	})
}

// TestRefreshIsRetriedAfterError: a refresh is retried if the source does not answer.
func TestRefreshIsRetriedAfterError(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		w.source.set(func() { w.source.dropsPushes = true; w.source.failingDataIDs[ChannelDataID("shop")] = true })
		w.put(channel(withRevision(6)))
		w.client.Refresh("shop", 6)
		w.wantRevision(5)
		w.source.set(func() { w.source.failingDataIDs = map[string]bool{} })
		time.Sleep(maxRetryDelay)
		w.wantRevision(6)
	})
}

// TestRefreshOfUnknownChannelsIsLimited: the client looks up at most maxUnknownChannelRefreshes unknown names, keeps no state for
// them, and still refreshes known channels.
func TestRefreshOfUnknownChannelsIsLimited(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		before := w.source.totalLoads()
		for i := range 5000 {
			w.client.Refresh(fmt.Sprintf("nonsense-%d", i), 1)
		}
		w.client.Refresh("../../etc", 1)
		synctest.Wait()
		if got := w.source.totalLoads() - before; got > maxUnknownChannelRefreshes {
			t.Errorf("%d reads, want at most %d", got, maxUnknownChannelRefreshes)
		}
		w.wantProblem("")
		w.source.set(func() { w.source.dropsPushes = true })
		w.put(channel(withRevision(6)))
		w.client.Refresh("shop", 6)
		w.wantRevision(6)
	})
}
