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
	if soak.On() {
		t.Run("the plain caller reconnects first", w.plainReconnectsFirst)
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

// cut disconnects the processes for d. The plain caller reconnects last, because Nacos removes the
// records during a long outage; see plainReconnectsFirst.
func (w *testCluster) cut(t *testing.T, kind string, d time.Duration) {
	w.share(t, 1, 1)
	m, from := w.mark(), time.Now()
	w.turn(t, kind, providers, sdkCallers, plainCaller)
	published := make(chan time.Time, 1)
	wait := beside(func() error {
		published <- time.Now()
		_, err := w.store.Share(t.Context(), channel, sdk.PerColor[int]{Blue: 1, Green: 3})
		return err
	})
	<-published
	lasts(d)
	during := w.since(m)
	w.turn(t, "", providers, sdkCallers)
	back := time.Now()
	if err := wait(); err != nil {
		t.Fatal(err)
	}
	w.logf("%s of %v: converged %.1f s after its end", kind, d, time.Since(back).Seconds())
	w.settled(t)
	w.turn(t, "", plainCaller)
	isSubscribed := w.plainShifts(t, 0.375) // between the old and the new share
	got := w.since(m)
	if !isSubscribed {
		w.restartPlain(t)
	}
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

// plainReconnectsFirst lets the plain caller reconnect while Nacos has no records. The caller
// accepts the empty list and fails until the providers have registered again.
func (w *testCluster) plainReconnectsFirst(t *testing.T) {
	m, from := w.mark(), time.Now()
	w.turn(t, "reset", providers, sdkCallers, plainCaller)
	eventually.True(t, "Nacos removes all records", func() bool {
		return slices.ContainsFunc(w.watcher.since(from), func(l list) bool { return len(l.ports) == 0 })
	})
	w.turn(t, "", plainCaller)
	lasts(10 * time.Second) // nacos-sdk-go tries to reconnect every 5 s
	w.turn(t, "", providers, sdkCallers)
	w.settled(t)
	w.converged(t)
	w.progress(t)
	got := w.since(m)
	w.logf("the plain caller reconnects first: %s", &got)
	got.forgive("plain: ", "No provider available")
	got.wantWhole(t)
	w.plainFollows(t)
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
