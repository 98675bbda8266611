package faults_test

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// crash kills Nacos while both colours are in service, and again while blue is out. Nacos restarts
// without records and receives them one by one.
func (w *testCluster) crash(t *testing.T) {
	w.share(t, 1, 1)
	t.Run("both serve", func(t *testing.T) {
		got := w.crashOnce(t)
		got.wantWhole(t)
		w.plainFollows(t)
		w.follows(t, sdk.PerColor[int]{Blue: 1, Green: 1})
	})
	t.Run("blue is out", func(t *testing.T) {
		certificate, err := w.store.Close(t.Context(), channel, sdk.Blue)
		if err != nil {
			t.Fatal(err)
		}
		if !certificate.Drained {
			t.Errorf("certificate %+v, want drained", certificate)
		}
		before, from := w.starts(), time.Now()
		got := w.crashOnce(t)
		got.wantWhole(t)
		w.silent(t, sdk.Blue, before, from, got)
		if _, err := w.store.Certificate(t.Context(), channel, sdk.Blue); err != nil {
			t.Errorf("the certificate: %v, want it to hold", err)
		}
		if _, err := w.store.Open(t.Context(), channel, sdk.Blue); err != nil {
			t.Fatal(err)
		}
		w.plainFollows(t)
		w.progress(t)
		w.follows(t, sdk.PerColor[int]{Blue: 1, Green: 1})
	})
}

// crashOnce kills and restarts Nacos and waits until all processes have converged.
func (w *testCluster) crashOnce(t *testing.T) tally {
	t.Helper()
	m, from := w.mark(), time.Now()
	w.server.Kill()
	w.progress(t)
	if err := w.server.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	up := time.Now()
	w.settled(t)
	w.converged(t)
	w.progress(t)
	w.logf("crash: Nacos was away for %.1f s; converged %.1f s after it was back", up.Sub(from).Seconds(), time.Since(up).Seconds())
	for _, l := range w.watcher.since(from) {
		w.logf("crash: shown %.1f s after Nacos was back: %v", l.at.Sub(up).Seconds(), l.ports)
	}
	got := w.since(m)
	w.logf("crash: %s", &got)
	got.wantWrites(t, 1)
	// After the loss of its records, Nacos first returns an empty list. A caller without the SDK
	// accepts it and finds no provider until the first record is back.
	got.forgive("plain: ", "No provider available")
	return got
}

// plainFollows sets the split to 1:9 and then to 1:1, and checks whether the plain caller follows.
// After an outage of Nacos, dubbo-go can lose a subscription permanently. The SDK prevents this, but
// a caller without it continues with its old list. It then keeps a drained colour busy until it is
// restarted.
func (w *testCluster) plainFollows(t *testing.T) {
	t.Helper()
	w.share(t, 1, 9)
	if !w.plainShifts(t, 0.25) {
		w.restartPlain(t)
	}
	w.share(t, 1, 1)
}

// plainShifts reports whether blue's fraction of the plain caller's answers falls to the limit.
func (w *testCluster) plainShifts(t *testing.T, limit float64) bool {
	t.Helper()
	const follow = 15 * time.Second // it takes a few seconds, or never happens
	for deadline := time.Now().Add(follow); w.plainOnBlue(t) > limit; {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// plainOnBlue returns the fraction of the plain caller's next answers that comes from blue. It
// returns 1 if the caller gets no answer, because the caller then does not follow either.
func (w *testCluster) plainOnBlue(t *testing.T) float64 {
	t.Helper()
	got := tally{failed: map[string]int{}, crossed: map[string]int{}, ports: map[string]int{}}
	got.add("plain", dubbotest.Result{}, w.plain.Call("x.order", "", 200, callers))
	answers := got.on(sdk.Blue) + got.on(sdk.Green)
	if answers == 0 {
		return 1
	}
	return float64(got.on(sdk.Blue)) / float64(answers)
}

// converged waits until the operator reports that all processes have converged.
func (w *testCluster) converged(t *testing.T) {
	t.Helper()
	if _, err := w.store.WaitConverged(t.Context(), channel, 2*time.Minute); err != nil {
		t.Fatal(err)
	}
}

// starts returns the number of requests that each process has started on its own colour.
func (w *testCluster) starts() map[string]int64 {
	w.t.Helper()
	counts := map[string]int64{}
	for _, n := range w.nodes() {
		s := n.State()
		if c, ok := s.Of(channel); ok {
			counts[s.Identity.Boot] = c.Starts.Of(s.Identity.Color)
		}
	}
	return counts
}

// silent fails the test if a drained colour was visible or received calls since a time.
func (w *testCluster) silent(t *testing.T, c sdk.Color, before map[string]int64, from time.Time, got tally) {
	t.Helper()
	if n := got.on(c); n > 0 {
		t.Errorf("%d calls were answered by drained %s, want none", n, c)
	}
	for _, n := range append(w.order.Of(c), w.payment.Of(c)) {
		s := n.State()
		r, _ := s.Of(channel)
		if started := r.Starts.Of(c) - before[s.Identity.Boot]; started != 0 {
			t.Errorf("%s %s started %d requests while drained, want none", n.Cfg.App, c, started)
		}
	}
	for _, l := range w.watcher.since(from) {
		if shown := l.ports[c.String()]; len(shown) > 0 {
			t.Errorf("%.1f s after the fault began subscribers were shown drained %s: %v", l.at.Sub(from).Seconds(), c, shown)
		}
	}
}
