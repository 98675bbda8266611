package faults_test

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestColourThatNacosHasLostKeepsItsCalls cuts only the green payment off from Nacos. It must keep its calls, and get
// all of them after an abort.
func TestColourThatNacosHasLostKeepsItsCalls(t *testing.T) {
	const lostLink = linkCount
	n := newTestNetwork(t, linkCount+1)
	n.greenPaymentLink = lostLink
	w := newTestCluster(t, n)
	w.publishShare(t, 1, 3)
	before, from := w.takeSnapshot(), time.Now()

	w.setLinkFault(t, "black hole", lostLink)
	eventually.True(t, "Nacos drops the green payment", func() bool {
		return slices.ContainsFunc(w.paymentWatcher.listsReceivedAfterTime(from), func(l instanceList) bool { return len(l.portsByColor["green"]) == 0 })
	})
	eventually.True(t, "the status says that callers still reach it", func() bool {
		st, err := w.store.Status(t.Context(), channelName)
		return err == nil && len(st.Faults) == 1 && st.Faults[0].Kind == fleet.KindUnlisted && st.Faults[0].Service == "payment"
	})
	sleepRealTime(12 * time.Second) // longer than an outage explains a missing instance
	w.awaitMoreCalls(t)
	got := w.resultsSinceSnapshot(before)
	w.logf("lost colour: %s", &got)
	got.checkNoFailuresOrCrossings(t)

	wait := runInBackground(func() error {
		_, err := w.store.With(store.WithAbortLimit(3*time.Minute)).Abort(t.Context(), channelName, sdk.Blue, false)
		return err
	})
	eventually.True(t, "the gateway sends all requests to green", func() bool {
		before := w.takeSnapshot()
		w.awaitMoreCalls(t)
		got := w.resultsSinceSnapshot(before)
		return got.repliesFromColor(sdk.Blue) == 0
	})
	w.setLinkFault(t, "", lostLink)
	if err := wait(); err != nil {
		t.Fatal(err)
	}
	got = w.resultsSinceSnapshot(before)
	w.logf("lost colour, with the abort: %s", &got)
	got.checkNoFailuresOrCrossings(t)
}
