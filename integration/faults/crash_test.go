package faults_test

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testNacosCrashes kills Nacos while both colours are in service, and again while blue is out.
// Nacos restarts without records and receives them one by one.
func (w *testCluster) testNacosCrashes(t *testing.T) {
	w.publishShare(t, 1, 1)
	t.Run("both serve", func(t *testing.T) {
		got := w.killAndRestartNacos(t)
		got.checkNoFailuresOrCrossings(t)
		w.restartPlainCallerIfStale(t)
		w.checkTrafficFollowsShare(t, sdk.PerColor[int]{Blue: 1, Green: 1})
	})
	t.Run("blue is out", func(t *testing.T) {
		certificate, err := w.store.Close(t.Context(), channelName, sdk.Blue)
		if err != nil {
			t.Fatal(err)
		}
		if !certificate.Drained {
			t.Errorf("certificate %+v, want drained", certificate)
		}
		before, from := w.startedRequestsByProcess(), time.Now()
		got := w.killAndRestartNacos(t)
		got.checkNoFailuresOrCrossings(t)
		w.checkDrainedColorIsIdle(t, sdk.Blue, before, from, got)
		if _, err := w.store.Certificate(t.Context(), channelName, sdk.Blue); err != nil {
			t.Errorf("the certificate: %v, want it to hold", err)
		}
		if _, err := w.store.Open(t.Context(), channelName, sdk.Blue); err != nil {
			t.Fatal(err)
		}
		w.restartPlainCallerIfStale(t)
		w.awaitMoreCalls(t)
		w.checkTrafficFollowsShare(t, sdk.PerColor[int]{Blue: 1, Green: 1})
	})
}

// killAndRestartNacos kills and restarts Nacos and waits until all processes have converged.
func (w *testCluster) killAndRestartNacos(t *testing.T) loadResults {
	t.Helper()
	m, from := w.takeSnapshot(), time.Now()
	w.server.Kill()
	w.awaitMoreCalls(t)
	if err := w.server.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	up := time.Now()
	w.awaitProcessesConverged(t)
	w.awaitOperatorSeesConvergence(t)
	w.awaitMoreCalls(t)
	w.logf("crash: Nacos was away for %.1f s; converged %.1f s after it was back", up.Sub(from).Seconds(), time.Since(up).Seconds())
	for _, l := range w.orderWatcher.listsReceivedAfterTime(from) {
		w.logf("crash: shown %.1f s after Nacos was back: %v", l.receivedAt.Sub(up).Seconds(), l.portsByColor)
	}
	got := w.resultsSinceSnapshot(m)
	w.logf("crash: %s", &got)
	got.checkWriteLimit(t, 1)
	// After the loss of its records, Nacos first returns an empty list. A caller without the SDK
	// accepts it and finds no provider until the first record is back.
	got.ignoreFailures("plain: ", "No provider available")
	return got
}

// restartPlainCallerIfStale sets the split to 1:9 and then to 1:1, and checks whether the plain
// caller follows. After an outage of Nacos, dubbo-go can lose a subscription permanently. The SDK
// prevents this, but a caller without it continues with its old list. It then keeps a drained
// colour busy until it is restarted.
func (w *testCluster) restartPlainCallerIfStale(t *testing.T) {
	t.Helper()
	w.publishShare(t, 1, 9)
	if !w.doesPlainCallerShiftTraffic(t, 0.25) {
		w.restartPlainCaller(t)
	}
	w.publishShare(t, 1, 1)
}

// doesPlainCallerShiftTraffic reports whether blue's fraction of the plain caller's answers falls
// to the limit.
func (w *testCluster) doesPlainCallerShiftTraffic(t *testing.T, limit float64) bool {
	t.Helper()
	const follow = 15 * time.Second // it takes a few seconds, or never happens
	for deadline := time.Now().Add(follow); w.plainCallerBlueFraction(t) > limit; {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// plainCallerBlueFraction returns the fraction of the plain caller's next answers that comes from
// blue. It returns 1 if the caller gets no answer, because the caller then does not follow either.
func (w *testCluster) plainCallerBlueFraction(t *testing.T) float64 {
	t.Helper()
	got := loadResults{failuresByError: map[string]int{}, mixedColorRequests: map[string]int{}, repliesByInstance: map[string]int{}}
	got.addCallerResults("plain", dubbotest.Result{}, w.plainCaller.Call("x.order", "", 200, concurrentCalls))
	answers := got.repliesFromColor(sdk.Blue) + got.repliesFromColor(sdk.Green)
	if answers == 0 {
		return 1
	}
	return float64(got.repliesFromColor(sdk.Blue)) / float64(answers)
}

// awaitOperatorSeesConvergence waits until the operator reports that all processes have converged.
func (w *testCluster) awaitOperatorSeesConvergence(t *testing.T) {
	t.Helper()
	if _, err := w.store.WaitConverged(t.Context(), channelName, 2*time.Minute); err != nil {
		t.Fatal(err)
	}
}

// startedRequestsByProcess returns the number of requests that each process has started on its own
// colour.
func (w *testCluster) startedRequestsByProcess() map[string]int64 {
	w.t.Helper()
	counts := map[string]int64{}
	for _, n := range w.sdkProcesses() {
		s := n.State()
		if c, ok := s.Of(channelName); ok {
			counts[s.Identity.Boot] = c.Starts.Of(s.Identity.Color)
		}
	}
	return counts
}

// checkDrainedColorIsIdle fails the test if a drained colour was visible or received calls since a
// time.
func (w *testCluster) checkDrainedColorIsIdle(t *testing.T, c sdk.Color, before map[string]int64, from time.Time, got loadResults) {
	t.Helper()
	if n := got.repliesFromColor(c); n > 0 {
		t.Errorf("%d calls were answered by drained %s, want none", n, c)
	}
	for _, n := range append(w.orderProcesses.Of(c), w.paymentProcesses.Of(c)) {
		s := n.State()
		r, _ := s.Of(channelName)
		if started := r.Starts.Of(c) - before[s.Identity.Boot]; started != 0 {
			t.Errorf("%s %s started %d requests while drained, want none", n.Cfg.App, c, started)
		}
	}
	for _, l := range w.orderWatcher.listsReceivedAfterTime(from) {
		if shown := l.portsByColor[c.String()]; len(shown) > 0 {
			t.Errorf("%.1f s after the fault began subscribers were shown drained %s: %v", l.receivedAt.Sub(from).Seconds(), c, shown)
		}
	}
}
