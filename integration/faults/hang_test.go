package faults_test

import (
	"context"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestAbortAfterNacosHangSkipsBackoff stops the process of Nacos while registry writes are pending,
// so that their backoff grows. An abort after the outage must not wait for the backoff. This test
// measures the time; TestRetryBackoffEndsWhenConditionsChange of package registry checks it in fake
// time.
func TestAbortAfterNacosHangSkipsBackoff(t *testing.T) {
	if !soak.On() {
		t.Skipf("runs only with %s=1: the backoff needs 45 s to grow", soak.Env)
	}
	w := newTestCluster(t, newTestNetwork(t, linkCount))
	w.publishShare(t, 1, 1)
	if err := w.store.SetJitter(t.Context(), 2*time.Second); err != nil {
		t.Fatal(err)
	}
	blue := append(slices.Clone(w.orderProcesses.Blue), w.paymentProcesses.Blue)
	before := blue[0].Naming().Records[0].Wanted
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	wait := runInBackground(func() error {
		_, err := w.store.Share(ctx, channelName, sdk.PerColor[int]{Blue: 1, Green: 3})
		return err
	})
	eventually.True(t, "blue has the new share", func() bool { return blue[0].Naming().Records[0].Wanted != before })
	w.signalNacos(t, syscall.SIGSTOP)
	cancel()
	sleepRealTime(45 * time.Second)
	w.signalNacos(t, syscall.SIGCONT)
	_ = wait() // cancelled
	sleepRealTime(2 * time.Second)

	began := time.Now()
	wait = runInBackground(func() error {
		_, err := w.store.Abort(t.Context(), channelName, sdk.Blue, true)
		return err
	})
	for _, n := range blue {
		eventually.True(t, n.Cfg.App+" has disabled its record", func() bool {
			r := n.Naming().Records[0]
			return r.Confirmed && !r.Sent.Enabled
		})
	}
	w.logf("hang: blue has left the registry %.1f s after the abort", time.Since(began).Seconds())
	if err := wait(); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "subscribers see only green", func() bool {
		lists := w.orderWatcher.listsReceivedAfterTime(time.Time{})
		last := lists[len(lists)-1].portsByColor
		return len(last["blue"]) == 0 && len(last["green"]) == processesPerColor
	})
}

func (w *testCluster) signalNacos(t *testing.T, sig syscall.Signal) {
	t.Helper()
	if err := w.server.Signal(sig); err != nil {
		t.Fatal(err)
	}
}
