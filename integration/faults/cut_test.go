package faults_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testNetworkOutages disconnects Nacos from all processes except the operator, which publishes
// rules during the outage.
func (w *testCluster) testNetworkOutages(t *testing.T) {
	lengths := []time.Duration{5 * time.Second}
	if soak.On() {
		lengths = append(lengths, time.Minute)
	}
	for _, d := range lengths {
		for _, kind := range []string{"black hole", "reset"} {
			t.Run(fmt.Sprintf("%s of %v", kind, d), func(t *testing.T) { w.testNetworkOutage(t, kind, d) })
		}
	}
	if soak.On() {
		t.Run("the plain caller reconnects first", w.testPlainCallerReconnectsFirst)
	}
}

// setLinkFault cuts or reconnects links.
func (w *testCluster) setLinkFault(t *testing.T, kind string, wires ...int) {
	t.Helper()
	for _, i := range wires {
		l := w.links[i]
		f := map[string]func() error{"black hole": l.Blackhole, "reset": l.Cut, "": l.Resume}[kind]
		if err := f(); err != nil {
			t.Fatal(err)
		}
	}
}

// testNetworkOutage disconnects the processes for d. The plain caller reconnects last, because
// Nacos removes the records during a long outage; see testPlainCallerReconnectsFirst.
func (w *testCluster) testNetworkOutage(t *testing.T, kind string, d time.Duration) {
	w.publishShare(t, 1, 1)
	m, from := w.takeSnapshot(), time.Now()
	w.setLinkFault(t, kind, providerLink, sdkCallerLink, plainCallerLink)
	published := make(chan time.Time, 1)
	wait := runInBackground(func() error {
		published <- time.Now()
		_, err := w.store.Share(t.Context(), channelName, sdk.PerColor[int]{Blue: 1, Green: 3})
		return err
	})
	<-published
	sleepRealTime(d)
	during := w.resultsSinceSnapshot(m)
	w.setLinkFault(t, "", providerLink, sdkCallerLink)
	back := time.Now()
	if err := wait(); err != nil {
		t.Fatal(err)
	}
	w.logf("%s of %v: converged %.1f s after its end", kind, d, time.Since(back).Seconds())
	w.awaitProcessesConverged(t)
	w.setLinkFault(t, "", plainCallerLink)
	isSubscribed := w.doesPlainCallerShiftTraffic(t, 0.375) // between the old and the new share
	got := w.resultsSinceSnapshot(m)
	if !isSubscribed {
		w.restartPlainCaller(t)
	}
	w.logf("%s of %v: during it %s", kind, d, &during)
	w.logf("%s of %v: with what came after %s", kind, d, &got)
	for _, l := range w.orderWatcher.listsReceivedAfterTime(from) {
		w.logf("shown %.1f s after the cut: %v", l.receivedAt.Sub(from).Seconds(), l.portsByColor)
	}
	during.checkNoFailuresOrCrossings(t)
	got.checkNoFailuresOrCrossings(t)
	// One write for the share, and one to repair the record if nacos-sdk-go has repeated the older
	// registration when it reconnected.
	got.checkWriteLimit(t, 2)
	w.checkTrafficFollowsShare(t, sdk.PerColor[int]{Blue: 1, Green: 3})
}

// testPlainCallerReconnectsFirst lets the plain caller reconnect while Nacos has no records. The caller
// accepts the empty list and fails until the providers have registered again.
func (w *testCluster) testPlainCallerReconnectsFirst(t *testing.T) {
	m, from := w.takeSnapshot(), time.Now()
	w.setLinkFault(t, "reset", providerLink, sdkCallerLink, plainCallerLink)
	eventually.True(t, "Nacos removes all records", func() bool {
		return slices.ContainsFunc(w.orderWatcher.listsReceivedAfterTime(from), func(l instanceList) bool { return len(l.portsByColor) == 0 })
	})
	w.setLinkFault(t, "", plainCallerLink)
	sleepRealTime(10 * time.Second) // nacos-sdk-go tries to reconnect every 5 s
	w.setLinkFault(t, "", providerLink, sdkCallerLink)
	w.awaitProcessesConverged(t)
	w.awaitOperatorSeesConvergence(t)
	w.awaitMoreCalls(t)
	got := w.resultsSinceSnapshot(m)
	w.logf("the plain caller reconnects first: %s", &got)
	got.ignoreFailures("plain: ", "No provider available")
	got.checkNoFailuresOrCrossings(t)
	w.restartPlainCallerIfStale(t)
}

// awaitProcessesConverged waits until all records are correct and all callers have complete lists.
func (w *testCluster) awaitProcessesConverged(t *testing.T) {
	t.Helper()
	for _, n := range w.sdkProcesses() {
		eventually.True(t, n.Cfg.App+" "+n.Cfg.Color+" has converged", func() bool { return hasConverged(n) })
	}
}

func hasConverged(n *dubbotest.Node) bool {
	s := n.State()
	for _, c := range s.Channels {
		if c.Channel == channelName && c.Converged != c.Revision {
			return false
		}
	}
	for _, r := range n.Naming().Records {
		if r.Drift != "" || !r.Confirmed {
			return false
		}
	}
	return len(s.Channels) > 0
}
