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

// TestAbortAfterAHang stops the process of Nacos while registry writes are pending, so that their
// backoff grows. An abort after the outage must not wait for the backoff. This test measures the
// time; TestRetryPauseEndsEarly of package registry checks it in fake time.
func TestAbortAfterAHang(t *testing.T) {
	if !soak.On() {
		t.Skipf("of the long form, %s=1: the backoff needs 45 s to grow", soak.Env)
	}
	w := newTestCluster(t, newNetwork(t, wires))
	w.share(t, 1, 1)
	if err := w.store.SetJitter(t.Context(), 2*time.Second); err != nil {
		t.Fatal(err)
	}
	blue := append(slices.Clone(w.order.Blue), w.payment.Blue)
	before := blue[0].Naming().Records[0].Wanted
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	wait := beside(func() error {
		_, err := w.store.Share(ctx, channel, sdk.PerColor[int]{Blue: 1, Green: 3})
		return err
	})
	eventually.True(t, "blue has the new share", func() bool { return blue[0].Naming().Records[0].Wanted != before })
	w.signal(t, syscall.SIGSTOP)
	cancel()
	lasts(45 * time.Second)
	w.signal(t, syscall.SIGCONT)
	_ = wait() // cancelled
	lasts(2 * time.Second)

	began := time.Now()
	wait = beside(func() error {
		_, err := w.store.Abort(t.Context(), channel, sdk.Blue, true)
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
		lists := w.watcher.since(time.Time{})
		last := lists[len(lists)-1].ports
		return len(last["blue"]) == 0 && len(last["green"]) == perColor
	})
}

func (w *testCluster) signal(t *testing.T, sig syscall.Signal) {
	t.Helper()
	if err := w.server.Signal(sig); err != nil {
		t.Fatal(err)
	}
}
