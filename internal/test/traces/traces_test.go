package traces

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestSchedules runs the schedules in an order in which only the last one leaves processes missing.
func TestSchedules(t *testing.T) {
	w := newTestCluster(t)
	f := w.fleet()
	for _, s := range []struct {
		name string
		run  func(*testCluster, *processGroup)
	}{
		{"registered is not seen", (*testCluster).registeredIsNotSeen},
		{"a request outside the channel holds the close", (*testCluster).requestOutsideTheChannelHoldsTheClose},
		{"a lost caller holds the close", (*testCluster).lostCallerHoldsTheClose},
		{"an old last-good file is not followed", (*testCluster).oldLastGoodFileIsNotFollowed},
		{"opening waits for every service", (*testCluster).openingWaitsForEveryService},
		{"a plain hop crosses once only", (*testCluster).plainHopCrossesOnceOnly},
		{"abort lets requests end", (*testCluster).abortLetsRequestsEnd},
		{"no swap of colours", (*testCluster).noSwapOfColours},
		{"one active channel per service", (*testCluster).oneActiveChannelPerService},
		{"a correction is for the call only", (*testCluster).correctionIsForTheCallOnly},
	} {
		w.schedule(s.name, func() { s.run(w, f) })
	}
}

// registeredIsNotSeen covers a process b-blue that is registered while the instance list of a-blue
// is still older. Opening must wait for a-blue's list and name a-blue. No request may cross.
func (w *testCluster) registeredIsNotSeen(f *processGroup) {
	w.blueOut()
	w.dev.HoldPushes(w.naming(f.blue["a"].Cfg.Port))
	opened := background(func() error { _, err := w.store.Open(w.ctx, channel, sdk.Blue); return err })
	eventually.True(w.t, "control waits for a's view of b/blue", func() bool { return w.waitedFor(store.Blind, "a", "b/blue") })
	eventually.True(w.t, "b-blue is in the registry", func() bool { return enabled(w, "b", f.blue["b"].Cfg.Port) })
	w.pending("open", opened)
	w.oneColour(f.gateway.Call("x.a", "x.b(x.c);x.c;x.x(x.b)", calls, 4))
	w.dev.HoldPushes(nil)
	w.done("open", opened)
	w.must(w.store.Share(w.ctx, channel, sdk.Both(1)))
	if blue := w.oneColour(f.gateway.Call("x.a", "x.b(x.c);x.c;x.x(x.b)", calls, 4)); blue == 0 {
		w.t.Error("no request was blue at 1:1")
	}
}

func enabled(w *testCluster, service string, port int) bool {
	for _, i := range w.dev.Instances("DEFAULT_GROUP", "providers:x."+service+"::") {
		if i.Port == uint64(port) {
			return i.Enable
		}
	}
	return false
}

// requestOutsideTheChannelHoldsTheClose covers a blue request in x, outside the channel, while all
// blue processes are idle. Closing must wait for this request.
func (w *testCluster) requestOutsideTheChannelHoldsTheClose(f *processGroup) {
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	w.must(w.store.Share(w.ctx, channel, sdk.PerColor[int]{Blue: 1}))
	slow := background(func() error {
		if blue := w.oneColour(f.gateway.Call("x.x", "@gate;x.b(x.c)", 1, 1)); blue == 0 {
			return errors.New("the slow request was not blue")
		}
		return nil
	})
	eventually.True(w.t, "the request is in x", func() bool {
		s := f.x.State()
		c, _ := s.Of(channel)
		return c.InFlight.Blue == 1 && f.x.AtGate() == 1
	})
	closed := background(func() error { _, err := w.store.Close(w.ctx, channel, sdk.Blue); return err })
	eventually.True(w.t, "control waits for x", func() bool { return w.waitedFor(store.Busy, "x", "") })
	if got := stage(w, sdk.Blue); got != sdk.Registered {
		w.t.Errorf("blue is %s while a request of it is under way, want registered", got)
	}
	w.pending("close", closed)
	w.pending("slow request", slow)
	f.x.Release()
	w.done("slow request", slow)
	w.done("close", closed)
}

func stage(w *testCluster, c sdk.Color) sdk.Stage {
	doc, err := w.store.Document(w.ctx, channel)
	if err != nil {
		return sdk.Out
	}
	return doc.Stage.Of(c)
}

// lostCallerHoldsTheClose covers a caller that Nacos has lost although it is running. It continues
// with old rules. Closing must wait, name the caller, and issue no certificate.
func (w *testCluster) lostCallerHoldsTheClose(f *processGroup) {
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	before := len(w.dev.Clients())
	w.dev.ExcludeClient(func(c devstack.Conn) bool { return hasSubscribed(c, "x.a") || c.Publishes("agent.gateway") })
	if len(w.dev.Clients()) >= before {
		w.t.Fatal("nobody was excluded")
	}
	closed := background(func() error { _, err := w.store.Close(w.ctx, channel, sdk.Blue); return err })
	eventually.True(w.t, "control names the gateway", func() bool { return w.waitedFor(store.Missing, "gateway", "") })
	w.pending("close", closed)
	w.oneColour(f.gateway.Call("x.a", "x.b;x.c", calls, 4))
	w.dev.Readmit()
	w.done("close", closed)
	w.oneColour(f.gateway.Call("x.a", "x.b;x.c", calls, 4))
}

func hasSubscribed(c devstack.Conn, iface string) bool {
	for _, s := range c.Subscribed {
		if strings.Contains(s.Name, iface) {
			return true
		}
	}
	return false
}

// oldLastGoodFileIsNotFollowed covers a new process with an old last-good file that contains no
// release. The process must still start drained.
func (w *testCluster) oldLastGoodFileIsNotFollowed(f *processGroup) {
	w.blueOut()
	f.blue["b"].Stop()
	cfg := w.config("b", "blue", "c")
	cfg.Dir = w.suite.TempDir()
	old := "index: |\n  apiVersion: bluegreen/v1\n  revision: 1\n  channels: {}\n  owners: {}\nchannels: {}\n"
	if err := os.WriteFile(filepath.Join(cfg.Dir, "last-good.yaml"), []byte(old), 0o600); err != nil {
		w.t.Fatal(err)
	}
	w.dev.Stall("ConfigQueryRequest", 2*time.Second) // it starts before it can read the rules
	seen := len(w.dev.Visible("DEFAULT_GROUP", "providers:x.b::"))
	b := w.start(cfg)
	f.blue["b"] = b
	w.dev.Stall("ConfigQueryRequest", 0)
	eventually.True(w.t, "it has read the rules", func() bool { c := b.State(); r, ok := c.Of(channel); return ok && r.Converged > 0 })
	for _, v := range w.dev.Visible("DEFAULT_GROUP", "providers:x.b::")[seen:] {
		for _, i := range v.Instances {
			if i.Port == uint64(b.Cfg.Port) {
				w.t.Fatalf("shown at %v", v.Time)
			}
		}
	}
	w.oneColour(f.gateway.Call("x.a", "x.b;x.c", calls, 4))
}

// openingWaitsForEveryService covers a service without a blue process. Opening must wait and name
// the service.
func (w *testCluster) openingWaitsForEveryService(f *processGroup) {
	w.blueOut()
	f.blue["c"].Stop()
	opened := background(func() error { _, err := w.store.Open(w.ctx, channel, sdk.Blue); return err })
	eventually.True(w.t, "control waits for c/blue", func() bool { return w.waitedFor(store.Short, "c", "") })
	w.pending("open", opened)
	f.blue["c"] = w.start(w.config("c", "blue"))
	w.done("open", opened)
	w.must(w.store.Share(w.ctx, channel, sdk.Both(1)))
	w.oneColour(f.gateway.Call("x.a", "x.b(x.c);x.c", calls, 4))
}

// plainHopCrossesOnceOnly covers a process without the SDK. It forwards the decision but picks any
// instance. After this process, a request must not move from new code back to old code.
func (w *testCluster) plainHopCrossesOnceOnly(f *processGroup) {
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	r := f.gateway.Call("x.z", "x.b(x.c;x.c)", calls, 4)
	for err, n := range r.Errors {
		w.t.Errorf("%d failed: %s", n, err)
	}
	for tree, n := range r.Replies {
		if strings.Contains(tree, "/blue/") && strings.Contains(tree, "/green/") {
			w.t.Errorf("%d requests went on to the other colour: %s", n, tree)
		}
	}
}

// correctionIsForTheCallOnly covers a service c without a blue instance. Only the calls to c may go
// to green; all other calls of the request stay on blue.
func (w *testCluster) correctionIsForTheCallOnly(f *processGroup) {
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	w.must(w.store.Share(w.ctx, channel, sdk.PerColor[int]{Blue: 1}))
	f.blue["c"].Kill()
	eventually.True(w.t, "a-blue sees no blue c", func() bool {
		for tree := range f.gateway.Call("x.a", "x.c", 1, 1).Replies {
			if strings.Contains(tree, "c/green") {
				return true
			}
		}
		return false
	})
	r := f.gateway.Call("x.a", "x.c;x.b;x.x(x.b)", calls, 4)
	for err, n := range r.Errors {
		w.t.Errorf("%d failed: %s", n, err)
	}
	for tree, n := range r.Replies {
		if !strings.Contains(tree, "a/blue") || !strings.Contains(tree, "c/green") || strings.Contains(tree, "b/green") {
			w.t.Errorf("%d requests went %s, want c on green and all else on blue", n, tree)
		}
	}
}

// abortLetsRequestsEnd checks that an abort changes the share immediately and the registration
// later, so that in-flight requests finish on blue.
func (w *testCluster) abortLetsRequestsEnd(f *processGroup) {
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	w.must(w.store.Share(w.ctx, channel, sdk.PerColor[int]{Blue: 1}))
	under := background(func() error {
		if blue := w.oneColour(f.gateway.Call("x.x", "@gate;x.b(x.c)", 1, 1)); blue == 0 {
			return errors.New("the request under way left blue")
		}
		return nil
	})
	eventually.True(w.t, "the request is in x", func() bool {
		s := f.x.State()
		c, _ := s.Of(channel)
		return c.InFlight.Blue == 1 && f.x.AtGate() == 1
	})
	aborted := background(func() error { _, err := w.store.Abort(w.ctx, channel, sdk.Blue, false); return err })
	eventually.True(w.t, "new requests are green", func() bool {
		return len(f.gateway.Call("x.a", "", 1, 1).Replies) == 1 && w.oneColour(f.gateway.Call("x.a", "x.b", calls, 4)) == 0
	})
	w.pending("abort", aborted)
	f.x.Release()
	w.done("request under way", under)
	w.done("abort", aborted)
}

// noSwapOfColours checks that control refuses to close a colour while the other one is not in
// service.
func (w *testCluster) noSwapOfColours(*processGroup) {
	w.blueOut()
	_, err := w.store.Close(w.ctx, channel, sdk.Green)
	if rule, ok := errors.AsType[*store.RuleError](err); !ok {
		w.t.Errorf("closing green while blue is out: got %v, want a rule", err)
	} else {
		w.t.Log(rule)
	}
}

// oneActiveChannelPerService activates two channels with a common service. The second activation
// must fail before it publishes anything.
func (w *testCluster) oneActiveChannelPerService(*processGroup) {
	w.must(w.store.Create(w.ctx, "other", []string{"c", "d"}))
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	if _, err := w.store.Activate(w.ctx, "other", sdk.Release{}); err == nil || !strings.Contains(err.Error(), "c") {
		w.t.Errorf("got %v, want a refusal that names c", err)
	}
}
