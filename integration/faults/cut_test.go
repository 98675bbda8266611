package faults_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// cuts disconnects Nacos from all processes except the operator, which publishes rules during the
// outage.
func (w *testCluster) cuts(t *testing.T) {
	lengths := []time.Duration{5 * time.Second}
	if soak.On() {
		lengths = append(lengths, time.Minute)
	}
	for _, d := range lengths {
		for _, kind := range []string{"black hole", "reset"} {
			t.Run(fmt.Sprintf("%s of %v", kind, d), func(t *testing.T) { w.cut(t, kind, d) })
		}
	}
}

// turn cuts or reconnects wires.
func (w *testCluster) turn(t *testing.T, kind string, wires ...int) {
	t.Helper()
	for _, i := range wires {
		l := w.wires[i]
		f := map[string]func() error{"black hole": l.Blackhole, "reset": l.Cut, "": l.Resume}[kind]
		if err := f(); err != nil {
			t.Fatal(err)
		}
	}
}

func (w *testCluster) cut(t *testing.T, kind string, d time.Duration) {
	w.share(t, 1, 1)
	m, from := w.mark(), time.Now()
	w.turn(t, kind, providers, callersOf)
	published := make(chan time.Time, 1)
	wait := beside(func() error {
		published <- time.Now()
		_, err := w.store.Share(t.Context(), channel, sdk.PerColor[int]{Blue: 1, Green: 3})
		return err
	})
	<-published
	lasts(d)
	during := w.since(m)
	w.turn(t, "", providers, callersOf)
	back := time.Now()
	if err := wait(); err != nil {
		t.Fatal(err)
	}
	w.logf("%s of %v: converged %.1f s after its end", kind, d, time.Since(back).Seconds())
	w.settled(t)
	got := w.since(m)
	w.logf("%s of %v: during it %s", kind, d, &during)
	w.logf("%s of %v: with what came after %s", kind, d, &got)
	for _, l := range w.watcher.since(from) {
		w.logf("shown %.1f s after the cut: %v", l.at.Sub(from).Seconds(), l.ports)
	}
	during.wantWhole(t)
	got.wantWhole(t)
	// One write for the share, and one to repair the record if nacos-sdk-go has repeated the older
	// registration when it reconnected.
	got.wantWrites(t, 2)
	w.follows(t, sdk.PerColor[int]{Blue: 1, Green: 3})
}

// settled waits until all records are correct and all callers have complete lists.
func (w *testCluster) settled(t *testing.T) {
	t.Helper()
	for _, n := range w.nodes() {
		eventually.True(t, n.Cfg.App+" "+n.Cfg.Color+" has converged", func() bool { return settled(n) })
	}
}

func settled(n *dubbotest.Node) bool {
	s := n.State()
	for _, c := range s.Channels {
		if c.Channel == channel && c.Converged != c.Revision {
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
