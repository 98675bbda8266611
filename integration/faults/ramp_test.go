package faults_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// publishShare publishes a share and waits until all processes have converged.
func (w *testCluster) publishShare(t *testing.T, blue, green int) {
	t.Helper()
	if _, err := w.store.Share(t.Context(), channelName, sdk.PerColor[int]{Blue: blue, Green: green}); err != nil {
		t.Fatal(err)
	}
}

// runInBackground runs an operation of the operator in the background.
func runInBackground(f func() error) (wait func() error) {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return func() error { return <-done }
}

// matchBlocker returns a function that reports whether an event names a blocker of the given kind and
// service.
func matchBlocker(kind fleet.BlockerKind, service string) func(store.Event) bool {
	return func(e store.Event) bool {
		w, ok := e.(store.Waiting)
		if !ok {
			return false
		}
		for _, h := range w.Holds {
			if h.Kind == kind && h.Service == service {
				return true
			}
		}
		return false
	}
}

// testProviderCrash kills a process of each colour between two steps of a ramp. Its calls must be
// repeated on the other process of its colour. The operator must name it until its replacement has
// started.
func (w *testCluster) testProviderCrash(t *testing.T) {
	m := w.takeSnapshot()
	changes := int64(0)
	for i, c := range sdk.Colors {
		w.publishShare(t, 3-2*i, 1+2*i)
		from := w.eventCount()
		w.orderProcesses.Of(c)[0].Kill()
		w.awaitMoreCalls(t)
		wait := runInBackground(func() error {
			_, err := w.store.Share(t.Context(), channelName, sdk.PerColor[int]{Blue: 1, Green: 1 + i})
			return err
		})
		eventually.True(t, "the operator misses it", func() bool { return w.hasMatchingEvent(from, matchBlocker(fleet.KindMissing, "order")) })
		w.respawnOrderProcess(c, 0, "v1").AwaitReady()
		if err := wait(); err != nil {
			t.Fatal(err)
		}
		changes += 2
	}
	w.awaitMoreCalls(t)
	got := w.resultsSinceSnapshot(m)
	w.logf("a provider dies in a ramp: %s", &got)
	got.checkNoFailuresOrCrossings(t)
	got.checkWriteLimit(t, changes)
	w.checkTrafficFollowsShare(t, sdk.PerColor[int]{Blue: 1, Green: 2})
}

// chiSquareLimit is the value that a chi-square distribution with one degree of freedom exceeds with a
// probability of 0.001.
const chiSquareLimit = 10.828

// checkTrafficFollowsShare measures the share of the gateway's requests. If the deviation is too
// large, it measures once more with four times as many requests.
func (w *testCluster) checkTrafficFollowsShare(t *testing.T, share sdk.PerColor[int]) {
	t.Helper()
	p := float64(share.Blue) / float64(share.Blue+share.Green)
	for _, n := range []int{400, 1600} {
		r := w.gateway.Call("x.order", "", n, concurrentCalls)
		var got loadResults
		got.repliesByInstance, got.failuresByError, got.mixedColorRequests = map[string]int{}, map[string]int{}, map[string]int{}
		got.addCallerResults("gateway", dubbotest.Result{}, r)
		d := float64(got.repliesFromColor(sdk.Blue)) - p*float64(n)
		x := d * d / (float64(n) * p * (1 - p))
		w.logf("share %d:%d: %d of %d on blue, chi-square %.2f", share.Blue, share.Green, got.repliesFromColor(sdk.Blue), n, x)
		if x < chiSquareLimit && len(got.failuresByError) == 0 {
			return
		}
	}
	t.Errorf("chi-square above %.2f twice, want the share %v", chiSquareLimit, share)
}
