package restarts

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Target configures the suite.
type Target struct {
	Addr   string // host:port of Nacos
	Group  string // group of the rules; "" for the default
	Mode   string // mode of registration; "" for registration by interface
	Rounds int    // how often each process is restarted
	// IdleRounds is the number of further rounds in which payment has no release, as in a rolling update.
	IdleRounds int
	// StopNoticeSeconds is how many seconds a stopping process still serves callers that have not received
	// the change yet; 0 means the default of 3.
	StopNoticeSeconds int
}

// caller is a process that sends calls all the time.
type caller struct {
	name           string
	withoutSDK     bool   // without the SDK
	iface          string // interface to call
	arg            string
	parallel       int
	node           *dubbotest.Node
	missedRestarts int // restarts after which it did not find the new process within 10 s
}

// testCluster contains the processes under test. Service order has one drained blue process and two
// green ones in service. Service payment has one process of each colour, both in service.
type testCluster struct {
	t            *testing.T
	target       Target
	callers      []*caller
	drainedOrder *dubbotest.Node   // order, drained
	greenOrders  []*dubbotest.Node // order
	greenPayment *dubbotest.Node   // payment, the only green one
}

// Run restarts processes under load. Each round restarts three processes at the same time: the
// drained one, one of the two green processes of order, and the only green process of payment.
func Run(t *testing.T, target Target) {
	e := &testCluster{t: t, target: target}
	rules := rulestest.New(t, target.Addr, target.Group)
	money := rulestest.Active("money", "payment", sdk.Both(1), sdk.Both(sdk.Full))
	rules.Publish(rulestest.Active("checkout", "order", sdk.PerColor[int]{Green: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Out, Green: sdk.Full}))
	rules.Publish(money)
	e.start()
	for round := range target.Rounds + target.IdleRounds {
		if round == target.Rounds {
			money.State = sdk.Idle
			rules.Publish(money)
		}
		e.restartRound(round)
	}
	e.verify()
	e.testLongCallsSurviveStop()
}

// testLongCallsSurviveStop stops both serving processes of order during calls that take longer than dubbo-go waits for.
// At their end, these calls call another service.
func (e *testCluster) testLongCallsSurviveStop() {
	const calls = 8
	caller := e.callers[0].node
	done := make(chan dubbotest.Result, 1)
	go func() { done <- caller.Call("x.order", "@after(9000;x.payment)", calls, calls) }()
	eventually.True(e.t, "the long calls have started", func() bool { return e.countInFlight() == calls })
	for _, n := range e.greenOrders {
		n.Signal(syscall.SIGTERM)
	}
	got := <-done
	if len(got.Errors) > 0 || sumCounts(got.Replies) != calls {
		e.t.Errorf("of %d calls that take 9 s, %d returned: %v", calls, sumCounts(got.Replies), got.Errors)
	}
	for _, n := range e.greenOrders {
		if code := n.ExitCode(); code != 0 {
			e.t.Errorf("exit code %d: %s", code, n.Log())
		}
	}
}

// countInFlight returns the number of in-flight requests in the serving processes of order.
func (e *testCluster) countInFlight() (sum int64) {
	for _, n := range e.greenOrders {
		for _, ch := range n.State().Channels {
			if ch.Channel == "checkout" {
				sum += ch.InFlight.Green
			}
		}
	}
	return sum
}

func (e *testCluster) start() {
	// Start payment first. In application mode, a process that starts before the very first
	// provider of an interface may wait for minutes until it finds it; see docs/troubleshooting.md.
	e.greenPayment = e.spawn("payment", "green")
	e.spawn("payment", "blue").AwaitReady()
	e.greenPayment.AwaitReady()
	e.awaitProviderMapping("x.payment")
	e.drainedOrder = e.spawn("order", "blue", "x.payment")
	e.greenOrders = []*dubbotest.Node{e.spawn("order", "green", "x.payment"), e.spawn("order", "green", "x.payment")}
	for _, n := range append(e.greenOrders, e.drainedOrder) {
		n.AwaitReady()
	}
	e.awaitProviderMapping("x.order")
	dubbotest.AwaitListed(e.t, e.greenOrders...)
	e.callers = []*caller{
		{name: "sdk, 0 to 300 ms", iface: "x.order", arg: "@upto(300)", parallel: 16},
		{name: "sdk, at once", iface: "x.order", parallel: 2},
		{name: "sdk, only provider of its colour", iface: "x.payment", arg: "@upto(300)", parallel: 16},
		{name: "sdk, through a process that stops", iface: "x.order", arg: "x.payment(@upto(300))", parallel: 8},
		{name: "plain, 0 to 300 ms", withoutSDK: true, iface: "x.order", arg: "@upto(300)", parallel: 16},
		{name: "plain, at once", withoutSDK: true, iface: "x.order", parallel: 2},
	}
	for _, c := range e.callers {
		cfg := e.config("gateway", "", c.iface)
		cfg.WithoutSDK = c.withoutSDK
		if cfg.Cluster = "failfast"; c.withoutSDK {
			// Use failover without retries: dubbo-go's failfast crashes the process where failover
			// only fails the call.
			cfg.Cluster = ""
		}
		c.node = dubbotest.Spawn(e.t, cfg)
	}
	for _, c := range e.callers {
		c.node.AwaitReady()
		// A provider is ready as soon as it listens, and registers afterwards.
		eventually.True(e.t, c.name+" finds a provider", func() bool { return len(c.node.Call(c.iface, "", 1, 1).Errors) == 0 })
		c.node.Stream(c.iface, c.arg, c.parallel)
	}
	for _, n := range append(e.greenOrders, e.greenPayment) {
		e.awaitRepliesFromNode(n)
	}
}

// awaitProviderMapping waits until callers can find an interface.
func (e *testCluster) awaitProviderMapping(iface string) {
	if e.target.Mode == dubbotest.Application {
		rulestest.AwaitProvider(e.t, e.target.Addr, iface)
	}
}

func (e *testCluster) config(app, color string, consume ...string) dubbotest.Config {
	cfg := dubbotest.Config{
		App: app, Color: color, Version: "v1", Registry: e.target.Addr, RulesGroup: e.target.Group,
		Mode: e.target.Mode, Consume: consume, TimeoutMs: 20000, StopNoticeSeconds: e.target.StopNoticeSeconds,
	}
	if app != "gateway" {
		cfg.Provide = []string{"x." + app}
	}
	return cfg
}

func (e *testCluster) spawn(app, color string, consume ...string) *dubbotest.Node {
	e.t.Helper()
	return dubbotest.Spawn(e.t, e.config(app, color, consume...))
}

// restartRound restarts three processes at the same time.
func (e *testCluster) restartRound(i int) {
	green := &e.greenOrders[i%len(e.greenOrders)]
	var wg sync.WaitGroup
	for _, n := range []**dubbotest.Node{&e.drainedOrder, green, &e.greenPayment} {
		(*n).Signal(syscall.SIGTERM)
		wg.Go(func() { <-(*n).Exited() })
	}
	wg.Wait()
	for _, n := range []**dubbotest.Node{&e.drainedOrder, green, &e.greenPayment} {
		if code := (*n).ExitCode(); code != 0 {
			e.t.Errorf("round %d: %s %s: exit code %d: %s", i, (*n).Cfg.App, (*n).Cfg.Color, code, (*n).Log())
		}
		cfg := (*n).Cfg
		cfg.Dir = ""
		*n = dubbotest.Spawn(e.t, cfg)
	}
	for _, n := range []*dubbotest.Node{e.drainedOrder, *green, e.greenPayment} {
		n.AwaitReady()
	}
	e.awaitRepliesFromNode(*green)
	e.awaitRepliesFromNode(e.greenPayment)
}

// awaitRepliesFromNode waits until the node has answered all callers of its interface. A caller without the SDK
// may never find the node again; such cases are only counted.
func (e *testCluster) awaitRepliesFromNode(n *dubbotest.Node) {
	e.t.Helper()
	by := fmt.Sprintf("/%s/%d/", n.Cfg.Color, n.Cfg.Port)
	for _, c := range e.callers {
		if c.iface != n.Cfg.Provide[0] {
			continue
		}
		before := countRepliesFrom(c.node.StreamResult(), by)
		seen := func() bool { return countRepliesFrom(c.node.StreamResult(), by) > before }
		if c.withoutSDK {
			c.missedRestarts += oneIfNeverSeen(seen)
			continue
		}
		eventually.True(e.t, c.name+" is answered by "+by, seen)
	}
}

// countRepliesFrom counts the replies that begin with "app/color/port/".
func countRepliesFrom(r dubbotest.Result, by string) (n int) {
	for reply, count := range r.Replies {
		head, _, _ := strings.Cut(reply, "[")
		if strings.Contains(head, by) {
			n += count
		}
	}
	return n
}

func (e *testCluster) verify() {
	for _, c := range e.callers {
		r := c.node.StopStream()
		calls, failed := sumCounts(r.Replies), sumCounts(r.Errors)
		e.t.Logf("%-36s %6d calls, %d failed, %d restarts not seen %v", c.name, calls+failed, failed, c.missedRestarts, r.Errors)
		if c.withoutSDK {
			failed -= countUnsentCalls(r.Errors)
		}
		if failed > 0 {
			e.t.Errorf("%s: %d of %d calls failed: %v", c.name, failed, calls+failed, r.Errors)
		}
		if c.iface == "x.order" {
			if n := countRepliesFrom(r, "/blue/"+strconv.Itoa(e.drainedOrder.Cfg.Port)+"/"); n > 0 {
				e.t.Errorf("%s: %d calls were answered by the drained process", c.name, n)
			}
		}
	}
}

// countUnsentCalls counts the calls that never reached a provider.
func countUnsentCalls(errs map[string]int) (n int) {
	for text, count := range errs {
		if dubbotest.IsUnsentCallError(text) {
			n += count
		}
	}
	return n
}

func sumCounts(m map[string]int) (n int) {
	for _, count := range m {
		n += count
	}
	return n
}

// oneIfNeverSeen returns 1 if a caller without the SDK does not find a process within 10 s. The suite only
// logs it.
func oneIfNeverSeen(seen func() bool) int {
	for deadline := time.Now().Add(10 * time.Second); !seen(); <-time.After(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			return 1
		}
	}
	return 0
}
