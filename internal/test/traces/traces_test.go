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
	f := w.startProcesses()
	for _, s := range []struct {
		name string
		run  func(*testCluster, *processGroup)
	}{
		{"registered is not seen", (*testCluster).openWaitsForCallerLists},
		{"a request outside the channel holds the close", (*testCluster).requestOutsideChannelBlocksClose},
		{"a lost caller holds the close", (*testCluster).missingCallerBlocksClose},
		{"an old last-good file is not followed", (*testCluster).oldLastGoodFileIsNotFollowed},
		{"opening waits for every service", (*testCluster).openingWaitsForEveryService},
		{"a plain hop crosses once only", (*testCluster).plainHopCrossesAtMostOnce},
		{"abort lets requests end", (*testCluster).abortLetsRequestsFinish},
		{"no swap of colours", (*testCluster).bothColorsCannotClose},
		{"one active channel per service", (*testCluster).oneActiveChannelPerService},
		{"a correction is for the call only", (*testCluster).fallbackAppliesToOneCall},
	} {
		w.runSchedule(s.name, func() { s.run(w, f) })
	}
}

// openWaitsForCallerLists covers a process b-blue that is registered while the instance list of a-blue
// is still older. Opening must wait for a-blue's list and name a-blue. No request may cross.
func (w *testCluster) openWaitsForCallerLists(f *processGroup) {
	w.drainBlue()
	w.devstack.HoldPushes(w.matchNamingConn(f.blue["a"].Cfg.Port))
	opened := runInBackground(func() error { _, err := w.store.Open(w.ctx, channel, sdk.Blue); return err })
	eventually.True(w.t, "control waits for a's view of b/blue", func() bool { return w.hasReportedBlocker(store.Blind, "a", "b/blue") })
	eventually.True(w.t, "b-blue is in the registry", func() bool { return isInstanceEnabled(w, "b", f.blue["b"].Cfg.Port) })
	w.requireStillRunning("open", opened)
	w.checkNoCrossings(f.gateway.Call("x.a", "x.b(x.c);x.c;x.x(x.b)", requestsPerCheck, 4))
	w.devstack.HoldPushes(nil)
	w.awaitSuccess("open", opened)
	w.must(w.store.Share(w.ctx, channel, sdk.Both(1)))
	if blue := w.checkNoCrossings(f.gateway.Call("x.a", "x.b(x.c);x.c;x.x(x.b)", requestsPerCheck, 4)); blue == 0 {
		w.t.Error("no request was blue at 1:1")
	}
}

func isInstanceEnabled(w *testCluster, service string, port int) bool {
	for _, i := range w.devstack.Instances("DEFAULT_GROUP", "providers:x."+service+"::") {
		if i.Port == uint64(port) {
			return i.Enable
		}
	}
	return false
}

// requestOutsideChannelBlocksClose covers a blue request in x, outside the channel, while all
// blue processes are idle. Closing must wait for this request.
func (w *testCluster) requestOutsideChannelBlocksClose(f *processGroup) {
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	w.must(w.store.Share(w.ctx, channel, sdk.PerColor[int]{Blue: 1}))
	slow := runInBackground(func() error {
		if blue := w.checkNoCrossings(f.gateway.Call("x.x", "@gate;x.b(x.c)", 1, 1)); blue == 0 {
			return errors.New("the slow request was not blue")
		}
		return nil
	})
	eventually.True(w.t, "the request is in x", func() bool {
		s := f.outsideService.State()
		c, _ := s.Of(channel)
		return c.InFlight.Blue == 1 && f.outsideService.CountCallsAtGate() == 1
	})
	closed := runInBackground(func() error { _, err := w.store.Close(w.ctx, channel, sdk.Blue); return err })
	eventually.True(w.t, "control waits for x", func() bool { return w.hasReportedBlocker(store.Busy, "x", "") })
	if got := currentStage(w, sdk.Blue); got != sdk.Registered {
		w.t.Errorf("blue is %s while a request of it is under way, want registered", got)
	}
	w.requireStillRunning("close", closed)
	w.requireStillRunning("slow request", slow)
	f.outsideService.OpenGate()
	w.awaitSuccess("slow request", slow)
	w.awaitSuccess("close", closed)
}

func currentStage(w *testCluster, c sdk.Color) sdk.Stage {
	doc, err := w.store.Document(w.ctx, channel)
	if err != nil {
		return sdk.Out
	}
	return doc.Stage.Of(c)
}

// missingCallerBlocksClose covers a caller that Nacos has lost although it is running. It continues
// with old rules. Closing must wait, name the caller, and issue no certificate.
func (w *testCluster) missingCallerBlocksClose(f *processGroup) {
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	before := len(w.devstack.Clients())
	w.devstack.ExcludeClient(func(c devstack.Conn) bool { return hasSubscribed(c, "x.a") || c.Publishes("agent.gateway") })
	if len(w.devstack.Clients()) >= before {
		w.t.Fatal("nobody was excluded")
	}
	closed := runInBackground(func() error { _, err := w.store.Close(w.ctx, channel, sdk.Blue); return err })
	eventually.True(w.t, "control names the gateway", func() bool { return w.hasReportedBlocker(store.Missing, "gateway", "") })
	w.requireStillRunning("close", closed)
	w.checkNoCrossings(f.gateway.Call("x.a", "x.b;x.c", requestsPerCheck, 4))
	w.devstack.Readmit()
	w.awaitSuccess("close", closed)
	w.checkNoCrossings(f.gateway.Call("x.a", "x.b;x.c", requestsPerCheck, 4))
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
	w.drainBlue()
	f.blue["b"].Stop()
	cfg := w.config("b", "blue", "c")
	cfg.Dir = w.suite.TempDir()
	old := "index: |\n  apiVersion: bluegreen/v1\n  revision: 1\n  channels: {}\n  owners: {}\nchannels: {}\n"
	if err := os.WriteFile(filepath.Join(cfg.Dir, "last-good.yaml"), []byte(old), 0o600); err != nil {
		w.t.Fatal(err)
	}
	w.devstack.Stall("ConfigQueryRequest", 2*time.Second) // it starts before it can read the rules
	seen := len(w.devstack.Visible("DEFAULT_GROUP", "providers:x.b::"))
	b := w.start(cfg)
	f.blue["b"] = b
	w.devstack.Stall("ConfigQueryRequest", 0)
	eventually.True(w.t, "it has read the rules", func() bool { c := b.State(); r, ok := c.Of(channel); return ok && r.Converged > 0 })
	for _, v := range w.devstack.Visible("DEFAULT_GROUP", "providers:x.b::")[seen:] {
		for _, i := range v.Instances {
			if i.Port == uint64(b.Cfg.Port) {
				w.t.Fatalf("shown at %v", v.Time)
			}
		}
	}
	w.checkNoCrossings(f.gateway.Call("x.a", "x.b;x.c", requestsPerCheck, 4))
}

// openingWaitsForEveryService covers a service without a blue process. Opening must wait and name
// the service.
func (w *testCluster) openingWaitsForEveryService(f *processGroup) {
	w.drainBlue()
	f.blue["c"].Stop()
	opened := runInBackground(func() error { _, err := w.store.Open(w.ctx, channel, sdk.Blue); return err })
	eventually.True(w.t, "control waits for c/blue", func() bool { return w.hasReportedBlocker(store.Short, "c", "") })
	w.requireStillRunning("open", opened)
	f.blue["c"] = w.start(w.config("c", "blue"))
	w.awaitSuccess("open", opened)
	w.must(w.store.Share(w.ctx, channel, sdk.Both(1)))
	w.checkNoCrossings(f.gateway.Call("x.a", "x.b(x.c);x.c", requestsPerCheck, 4))
}

// plainHopCrossesAtMostOnce covers a process without the SDK. It forwards the decision but picks any
// instance. After this process, a request must not move from new code back to old code.
func (w *testCluster) plainHopCrossesAtMostOnce(f *processGroup) {
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	r := f.gateway.Call("x.z", "x.b(x.c;x.c)", requestsPerCheck, 4)
	for err, n := range r.Errors {
		w.t.Errorf("%d failed: %s", n, err)
	}
	for tree, n := range r.Replies {
		if strings.Contains(tree, "/blue/") && strings.Contains(tree, "/green/") {
			w.t.Errorf("%d requests went on to the other colour: %s", n, tree)
		}
	}
}

// fallbackAppliesToOneCall covers a service c without a blue instance. Only the calls to c may go
// to green; all other calls of the request stay on blue.
func (w *testCluster) fallbackAppliesToOneCall(f *processGroup) {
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
	r := f.gateway.Call("x.a", "x.c;x.b;x.x(x.b)", requestsPerCheck, 4)
	for err, n := range r.Errors {
		w.t.Errorf("%d failed: %s", n, err)
	}
	for tree, n := range r.Replies {
		if !strings.Contains(tree, "a/blue") || !strings.Contains(tree, "c/green") || strings.Contains(tree, "b/green") {
			w.t.Errorf("%d requests went %s, want c on green and all else on blue", n, tree)
		}
	}
}

// abortLetsRequestsFinish checks that an abort changes the share immediately and the registration
// later, so that in-flight requests finish on blue.
func (w *testCluster) abortLetsRequestsFinish(f *processGroup) {
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{}))
	w.must(w.store.Share(w.ctx, channel, sdk.PerColor[int]{Blue: 1}))
	under := runInBackground(func() error {
		if blue := w.checkNoCrossings(f.gateway.Call("x.x", "@gate;x.b(x.c)", 1, 1)); blue == 0 {
			return errors.New("the request under way left blue")
		}
		return nil
	})
	eventually.True(w.t, "the request is in x", func() bool {
		s := f.outsideService.State()
		c, _ := s.Of(channel)
		return c.InFlight.Blue == 1 && f.outsideService.CountCallsAtGate() == 1
	})
	aborted := runInBackground(func() error { _, err := w.store.Abort(w.ctx, channel, sdk.Blue, false); return err })
	eventually.True(w.t, "new requests are green", func() bool {
		return len(f.gateway.Call("x.a", "", 1, 1).Replies) == 1 && w.checkNoCrossings(f.gateway.Call("x.a", "x.b", requestsPerCheck, 4)) == 0
	})
	w.requireStillRunning("abort", aborted)
	f.outsideService.OpenGate()
	w.awaitSuccess("request under way", under)
	w.awaitSuccess("abort", aborted)
}

// bothColorsCannotClose checks that control refuses to close a colour while the other one is not in
// service.
func (w *testCluster) bothColorsCannotClose(*processGroup) {
	w.drainBlue()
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
