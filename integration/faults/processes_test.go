package faults_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	channelName       = "checkout"
	registryGroup     = "DEFAULT_GROUP"
	rulesGroup        = "BG_FAULTS"
	processesPerColor = 2
	// maxWriteJitter is the maximum delay of registry writes and reports.
	maxWriteJitter = 300 * time.Millisecond
	// concurrentCalls is the number of concurrent calls of each caller.
	concurrentCalls = 3
)

// callInterval is the time between two calls of a caller. callsPerBatch is how many calls a test
// awaits after a change. The load of the long form uses a whole processor.
var callInterval, callsPerBatch = soak.Pick(120*time.Millisecond, 0), soak.Pick(30, 200)

// testCluster contains processes under load. Service order has two processes of each colour and calls
// payment, which has one of each. A gateway with the SDK and a plain dubbo-go caller call order.
type testCluster struct {
	testNetwork
	t                 *testing.T // owns the processes, because they live longer than a subtest
	startTime         time.Time
	store             *store.Store
	orderProcesses    sdk.PerColor[[]*dubbotest.Node]
	paymentProcesses  sdk.PerColor[*dubbotest.Node]
	gateway           *dubbotest.Node
	plainCaller       *dubbotest.Node
	extraOrderProcess *dubbotest.Node  // an additional order process, or nil
	orderWatcher      *instanceWatcher // of order
	paymentWatcher    *instanceWatcher // of payment

	mu     sync.Mutex
	events []store.Event
}

// The links of a cluster.
const (
	providerLink    = iota // of order and payment
	sdkCallerLink          // of callers with the SDK
	plainCallerLink        // of the caller without it
	linkCount
)

// newTestCluster starts all processes, activates the channel with a share of 1:1, and starts the load.
func newTestCluster(t *testing.T, n testNetwork) *testCluster {
	t.Helper()
	w := &testCluster{testNetwork: n, t: t, startTime: time.Now()}
	w.store = w.newOperatorStore(t)
	if _, err := w.store.Create(t.Context(), channelName, []string{"order", "payment"}); err != nil {
		t.Fatal(err)
	}
	if err := w.store.SetJitter(t.Context(), maxWriteJitter); err != nil {
		t.Fatal(err)
	}
	for _, c := range sdk.Colors {
		w.paymentProcesses = w.paymentProcesses.With(c, w.spawnProvider("payment", c))
		w.orderProcesses = w.orderProcesses.With(c, []*dubbotest.Node{w.spawnProvider("order", c), w.spawnProvider("order", c)})
	}
	w.gateway = w.spawnSDKCaller("gateway")
	dubbotest.AwaitListed(t, slices.Concat(w.orderProcesses.Blue, w.orderProcesses.Green)...)
	w.spawnPlainCaller()
	for _, n := range append(w.sdkProcesses(), w.plainCaller) {
		n.AwaitReady()
	}
	w.orderWatcher, w.paymentWatcher = watchInstances(t, w.server, orderService), watchInstances(t, w.server, paymentService)
	if _, err := w.store.Activate(t.Context(), channelName, sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	w.gateway.Stream("x.order", "x.payment", concurrentCalls)
	w.startPlainCallerLoad(t)
	w.awaitMoreCalls(t)
	return w
}

func (w *testCluster) spawnPlainCaller() {
	w.t.Helper()
	w.plainCaller = dubbotest.Spawn(w.t, dubbotest.Config{
		App: "till", WithoutSDK: true, Registry: w.links[plainCallerLink].addr, Consume: []string{"x.order"}, Retries: 2, StreamPause: callInterval,
	})
}

func (w *testCluster) startPlainCallerLoad(t *testing.T) {
	t.Helper()
	eventually.True(t, "the plain caller sees order", func() bool { return len(w.plainCaller.Call("x.order", "", 1, 1).Errors) == 0 })
	w.plainCaller.Stream("x.order", "x.payment", concurrentCalls)
}

// restartPlainCaller replaces a plain caller that has lost its subscription.
func (w *testCluster) restartPlainCaller(t *testing.T) {
	t.Helper()
	w.logf("the plain caller has lost its subscription in the outage, and is started again")
	w.plainCaller.Stop()
	w.spawnPlainCaller()
	w.plainCaller.AwaitReady()
	w.startPlainCallerLoad(t)
}

// newOperatorStore returns a store that can always reach Nacos, whichever links are cut.
func (w *testCluster) newOperatorStore(t *testing.T) *store.Store {
	t.Helper()
	n := rulestest.Open(t, w.operatorNacosAddr, rulesGroup)
	return store.New(n, append(shortWaitOptions(), store.WithObserver(func(e store.Event) {
		w.logf("%s", e)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.events = append(w.events, e)
	}))...)
}

// shortWaitOptions returns the options of an operator with short waits.
func shortWaitOptions() []store.Option {
	return []store.Option{
		store.WithAuthor("faults"), store.WithReplicas(map[string]int{"order": processesPerColor, "payment": 1}),
		store.WithPoll(250 * time.Millisecond), store.WithSettle(time.Second), store.WithQuiet(2 * time.Second),
		store.WithTimeout(3 * time.Minute),
	}
}

// logf logs a message with the time since the start of the test.
func (w *testCluster) logf(format string, args ...any) {
	w.t.Logf("%7.2f s  %s", time.Since(w.startTime).Seconds(), fmt.Sprintf(format, args...))
}

// hasMatchingEvent reports whether any event since a position matches.
func (w *testCluster) hasMatchingEvent(since int, match func(store.Event) bool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.events[since:], match)
}

// eventCount returns the current position for hasMatchingEvent.
func (w *testCluster) eventCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.events)
}

func (w *testCluster) providerConfig(app string, c sdk.Color) dubbotest.Config {
	cfg := dubbotest.Config{
		App: app, Color: c.String(), Version: "v1", Registry: w.links[providerLink].addr, RulesGroup: rulesGroup,
		Provide: []string{"x." + app}, SkipStopNotice: true, Retries: 2, ReconcileSeconds: 2,
	}
	if app == "order" {
		cfg.Consume = []string{"x.payment"}
	} else if c == sdk.Green {
		cfg.Registry = w.links[w.greenPaymentLink].addr
	}
	return cfg
}

func (w *testCluster) spawnProvider(app string, c sdk.Color) *dubbotest.Node {
	w.t.Helper()
	return dubbotest.Spawn(w.t, w.providerConfig(app, c))
}

// spawnSDKCaller starts a caller with the SDK.
func (w *testCluster) spawnSDKCaller(app string) *dubbotest.Node {
	w.t.Helper()
	return dubbotest.Spawn(w.t, dubbotest.Config{
		App: app, Registry: w.links[sdkCallerLink].addr, RulesGroup: rulesGroup,
		Consume: []string{"x.order"}, Retries: 2, StreamPause: callInterval, SkipStopNotice: true,
	})
}

// respawnOrderProcess starts a replacement for a node that has ended.
func (w *testCluster) respawnOrderProcess(c sdk.Color, i int, version string) *dubbotest.Node {
	w.t.Helper()
	cfg := w.providerConfig("order", c)
	cfg.Port, cfg.Version = w.orderProcesses.Of(c)[i].Cfg.Port, version
	n := dubbotest.Spawn(w.t, cfg)
	w.orderProcesses.Of(c)[i] = n
	return n
}

// sdkProcesses returns all processes with the SDK.
func (w *testCluster) sdkProcesses() []*dubbotest.Node {
	all := []*dubbotest.Node{w.gateway}
	for _, c := range sdk.Colors {
		all = append(append(all, w.orderProcesses.Of(c)...), w.paymentProcesses.Of(c))
	}
	if w.extraOrderProcess != nil {
		all = append(all, w.extraOrderProcess)
	}
	return all
}

// sleepRealTime waits for the duration of a fault.
func sleepRealTime(d time.Duration) { time.Sleep(d) } // real clock: real servers and processes must notice the fault
