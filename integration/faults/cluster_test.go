package faults_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestNacosClusterMemberCrash kills each of three members of a Nacos cluster in turn, under load, and
// publishes rules while the member is down. The other members must have the rules and the records,
// and the clients must connect to them.
func TestNacosClusterMemberCrash(t *testing.T) {
	if !soak.On() {
		t.Skipf("runs only with %s=1: three servers take a minute to start", soak.Env)
	}
	members := nacos.RunClusterT(t, 3, nacos.Options{HeapMB: 384})
	w := newTestCluster(t, newClusterNetwork(members))
	for i, member := range members {
		t.Run(member.Addr(), func(t *testing.T) {
			w.publishShare(t, 1, 1)
			m, began := w.takeSnapshot(), time.Now()
			member.Kill()
			w.publishShare(t, 1, 3)
			w.logf("cluster: share published and followed by all %.1f s after a member was killed", time.Since(began).Seconds())
			w.awaitMoreCalls(t)
			w.checkTrafficFollowsShare(t, sdk.PerColor[int]{Blue: 1, Green: 3})
			if i == len(members)-1 {
				w.drainAndReopenBlue(t)
			}
			if err := member.Restart(t.Context()); err != nil {
				t.Fatal(err)
			}
			w.awaitStaleRecordsRemoved()
			w.awaitProcessesConverged(t)
			w.publishShare(t, 1, 1)
			w.awaitMoreCalls(t)
			got := w.resultsSinceSnapshot(m)
			w.logf("cluster: %s", &got)
			for _, l := range w.paymentWatcher.listsReceivedAfterTime(began) {
				w.logf("cluster: payment was shown %.1f s after the kill: %v", l.receivedAt.Sub(began).Seconds(), l.portsByColor)
			}
			got.checkNoFailuresOrCrossings(t)
		})
	}
}

// awaitStaleRecordsRemoved waits until the processes have converged, or until Nacos has removed the
// records of a dead member.
func (w *testCluster) awaitStaleRecordsRemoved() {
	const shown = 3 * time.Minute
	converged := func() bool {
		return !slices.ContainsFunc(w.sdkProcesses(), func(n *dubbotest.Node) bool { return !hasConverged(n) })
	}
	for began := time.Now(); time.Since(began) < shown && !converged(); {
		sleepRealTime(time.Second)
	}
}

// drainAndReopenBlue closes blue and opens it again while a member is down.
func (w *testCluster) drainAndReopenBlue(t *testing.T) {
	certificate, err := w.store.Close(t.Context(), channelName, sdk.Blue)
	if err != nil {
		t.Fatal(err)
	}
	if !certificate.Drained {
		t.Errorf("certificate %+v, want drained", certificate)
	}
	before, from, m := w.startedRequestsByProcess(), time.Now(), w.takeSnapshot()
	w.awaitMoreCalls(t)
	w.checkDrainedColorIsIdle(t, sdk.Blue, before, from, w.resultsSinceSnapshot(m))
	if _, err := w.store.Open(t.Context(), channelName, sdk.Blue); err != nil {
		t.Fatal(err)
	}
}

// newClusterNetwork returns the network of a cluster. Its links are never cut.
func newClusterNetwork(members []*nacos.Server) testNetwork {
	var list []string
	for _, m := range members {
		list = append(list, m.Addr())
	}
	addr := strings.Join(list, ",")
	return testNetwork{server: members[0], operatorNacosAddr: addr, links: slices.Repeat([]nacosLink{{addr: addr}}, linkCount)}
}
