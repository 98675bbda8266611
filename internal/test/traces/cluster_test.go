package traces

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	leakcheck.Main(m)
}

const channel = "shop"

// requestsPerCheck is the number of requests that a test sends to check that none crosses.
var requestsPerCheck = soak.Pick(40, 300)

// testCluster contains a devstack, a channel with the services a, b and c, and the control. Each service
// has one process of each colour. The schedules share them and run one after the other.
type testCluster struct {
	t        *testing.T // the current schedule
	suite    *testing.T // owns the processes
	devstack *devstack.Server
	store    *store.Store
	ctx      context.Context

	mu     sync.Mutex
	events []store.Event
}

func newTestCluster(t *testing.T) *testCluster {
	w := &testCluster{t: t, suite: t, devstack: devstack.RunT(t), ctx: t.Context()}
	n := rulestest.Open(t, w.devstack.Addr(), sdk.Group)
	w.store = store.New(n, store.WithPoll(50*time.Millisecond), store.WithSettle(300*time.Millisecond),
		store.WithQuiet(300*time.Millisecond), store.WithTimeout(eventually.Limit), store.WithObserver(w.observe))
	w.must(w.store.Create(w.ctx, channel, []string{"a", "b", "c"}))
	if err := w.store.SetJitter(w.ctx, 100*time.Millisecond); err != nil {
		t.Fatal(err)
	}
	return w
}

// runSchedule ends the release of the previous test and runs a new one with the same processes.
func (w *testCluster) runSchedule(name string, test func()) {
	passed := w.suite.Run(name, func(t *testing.T) {
		w.t = t
		w.reset()
		w.mu.Lock()
		w.events = nil
		w.mu.Unlock()
		test()
	})
	if !passed {
		w.suite.FailNow() // the next schedule would start in the middle of a release
	}
}

// reset ends a release with both colours in service.
func (w *testCluster) reset() {
	w.t.Helper()
	doc, err := w.store.Document(w.ctx, channel)
	if err != nil {
		w.t.Fatal(err)
	}
	if !doc.IsActive() {
		return
	}
	if doc.Stage.Blue < sdk.Consuming {
		w.must(w.store.Open(w.ctx, channel, sdk.Blue))
		w.must(w.store.Share(w.ctx, channel, sdk.Both(1)))
	}
	w.must(w.store.Finish(w.ctx, channel))
}

func (w *testCluster) must(_ any, err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *testCluster) observe(e store.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events = append(w.events, e)
}

// hasReportedBlocker reports whether control has named a blocker of the given kind and service, with the
// given text in its details.
func (w *testCluster) hasReportedBlocker(kind store.BlockerKind, service, what string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.events {
		waiting, ok := e.(store.Waiting)
		if !ok {
			continue
		}
		for _, h := range waiting.Holds {
			if h.Kind == kind && h.Service == service && strings.Contains(h.Detail, what) {
				return true
			}
		}
	}
	return false
}

// start starts a process that later schedules also use.
func (w *testCluster) start(cfg dubbotest.Config) *dubbotest.Node {
	w.t.Helper()
	return dubbotest.Start(w.suite, cfg)
}

// config returns the configuration of a process that calls the given services. Every service except
// the gateway provides x.<service>.
func (w *testCluster) config(service, color string, calls ...string) dubbotest.Config {
	cfg := dubbotest.Config{App: service, Color: color, Version: "1", Registry: w.devstack.Addr(), PollMs: 1000, SkipStopNotice: true, Retries: 2}
	for _, c := range calls {
		cfg.Consume = append(cfg.Consume, "x."+c)
	}
	if service != "gateway" {
		cfg.Provide = []string{"x." + service}
	}
	return cfg
}

// processGroup contains the processes. In the channel, a calls b, c and x. Outside the channel, x and z
// call b; z does not have the SDK.
type processGroup struct {
	gateway, outsideService *dubbotest.Node
	blue                    map[string]*dubbotest.Node
	green                   map[string]*dubbotest.Node
}

func (w *testCluster) startProcesses() *processGroup {
	w.t.Helper()
	f := &processGroup{blue: map[string]*dubbotest.Node{}, green: map[string]*dubbotest.Node{}}
	var all []*dubbotest.Node // the processes start in parallel
	spawn := func(service, color string, calls ...string) *dubbotest.Node {
		cfg := w.config(service, color, calls...)
		cfg.WithoutSDK = service == "z"
		n := dubbotest.Spawn(w.suite, cfg)
		all = append(all, n)
		return n
	}
	for color, half := range map[string]map[string]*dubbotest.Node{"blue": f.blue, "green": f.green} {
		half["c"] = spawn("c", color)
		half["b"] = spawn("b", color, "c")
		half["a"] = spawn("a", color, "b", "c", "x")
	}
	f.outsideService = spawn("x", "", "b")
	dubbotest.AwaitListed(w.t, f.blue["b"], f.green["b"])
	spawn("z", "", "b")
	f.gateway = spawn("gateway", "", "a", "x", "b", "z")
	for _, n := range all {
		n.AwaitReady()
	}
	return f
}

// runInBackground runs f in a goroutine and returns a channel for its result.
func runInBackground(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return done
}

// requireStillRunning fails the test if the operation has already returned.
func (w *testCluster) requireStillRunning(what string, done <-chan error) {
	w.t.Helper()
	select {
	case err := <-done:
		w.t.Fatalf("%s: went on, with %v", what, err)
	default:
	}
}

// awaitSuccess waits until an operation has succeeded.
func (w *testCluster) awaitSuccess(what string, done <-chan error) {
	w.t.Helper()
	if err := eventually.Received(w.t, what+" is over", done); err != nil {
		w.t.Fatalf("%s: %v", what, err)
	}
}

// checkNoCrossings fails the test for each request that both colours have served. It returns the number of
// blue requests.
func (w *testCluster) checkNoCrossings(r dubbotest.Result) (blue int) {
	w.t.Helper()
	for err, n := range r.Errors {
		w.t.Errorf("%d requests failed: %s", n, err)
	}
	for tree, n := range r.Replies {
		if strings.Contains(tree, "/blue/") && strings.Contains(tree, "/green/") {
			w.t.Errorf("%d requests crossed: %s", n, tree)
		}
		if strings.Contains(tree, "/blue/") {
			blue += n
		}
	}
	return blue
}

// drainBlue starts a release and drains blue.
func (w *testCluster) drainBlue() {
	w.t.Helper()
	w.must(w.store.Activate(w.ctx, channel, sdk.Release{ID: "r"}))
	w.must(w.store.Close(w.ctx, channel, sdk.Blue))
}

// matchNamingConn returns a filter for the connection on which the process at a port has registered.
func (w *testCluster) matchNamingConn(port int) func(devstack.Conn) bool {
	ids := map[string]bool{}
	for _, write := range w.devstack.Writes() {
		if write.Port == uint64(port) {
			ids[write.Conn] = true
		}
	}
	return func(c devstack.Conn) bool { return ids[c.ID] }
}
