package rpc_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testRegistry is a Nacos for one test, with the nodes that use it.
type testRegistry struct {
	t                    *testing.T
	nacosServer          *devstack.Server
	indexRevision        int64
	registrationMode     string // of registration
	lastUnconvergedState string // state of the last node that had not converged
	nodes                []*dubbotest.Node
}

// newTestRegistry starts a Nacos with rules.
func newTestRegistry(t *testing.T, channels ...*sdk.Channel) *testRegistry {
	t.Helper()
	w := &testRegistry{t: t, nacosServer: devstack.RunT(t)}
	w.publish(channels...)
	t.Cleanup(func() {
		if t.Failed() && w.lastUnconvergedState != "" {
			t.Log("last seen not converged: " + w.lastUnconvergedState)
		}
	})
	return w
}

// publish replaces the rules.
func (w *testRegistry) publish(channels ...*sdk.Channel) {
	w.t.Helper()
	w.indexRevision++
	publish(w.t, w.nacosServer, w.indexRevision, channels...)
}

// config returns the configuration of a node. An app provides the interface "x.<app>", except the
// app "gateway".
func (w *testRegistry) config(app, color string, consume ...string) dubbotest.Config {
	cfg := dubbotest.Config{
		App: app, Color: color, Version: "v1", Registry: w.nacosServer.Addr(), Mode: w.registrationMode, Consume: consume, SkipStopNotice: true,
	}
	if app != "gateway" {
		cfg.Provide = []string{"x." + app}
	}
	return cfg
}

// start starts a node like launch.
func (w *testRegistry) start(app, color string, consume ...string) *dubbotest.Node {
	w.t.Helper()
	return w.launch(w.config(app, color, consume...))
}

// launch starts a node. It waits only until the providers that the node calls are ready. Nodes
// therefore start in parallel, and each of their commands waits until the node is ready.
//
// In application mode, dubbo-go v3.3.3 may not find an interface whose first provider is not yet
// known when the caller starts.
func (w *testRegistry) launch(cfg dubbotest.Config) *dubbotest.Node {
	w.t.Helper()
	for _, n := range w.nodes {
		if slices.ContainsFunc(cfg.Consume, func(iface string) bool { return slices.Contains(n.Cfg.Provide, iface) }) {
			n.AwaitReady()
		}
	}
	n := dubbotest.Spawn(w.t, cfg)
	w.nodes = append(w.nodes, n)
	if cfg.Mode != dubbotest.Application && cfg.Mode != dubbotest.All {
		return n
	}
	n.AwaitReady()
	for _, iface := range cfg.Provide {
		eventually.True(w.t, "the application of "+iface+" is known", func() bool {
			_, ok := w.nacosServer.Config("mapping", iface)
			return ok
		})
	}
	return n
}

// startBlueAndGreen starts a blue and a green node.
func (w *testRegistry) startBlueAndGreen(app string, consume ...string) (blue, green *dubbotest.Node) {
	w.t.Helper()
	return w.start(app, "blue", consume...), w.start(app, "green", consume...)
}

// startGateway starts a caller outside the channel, and waits until it has converged.
func (w *testRegistry) startGateway(revision int64, consume ...string) *dubbotest.Node {
	w.t.Helper()
	n := w.start("gateway", "", consume...)
	w.awaitConverged(revision, n)
	return n
}

// awaitConverged waits until the nodes have converged at a revision of the channel.
func (w *testRegistry) awaitConverged(revision int64, nodes ...*dubbotest.Node) {
	w.t.Helper()
	for _, n := range nodes {
		var last sdk.Report
		eventually.True(w.t, "converged: "+n.Cfg.App+" "+n.Cfg.Color, func() bool {
			last = n.State()
			ok := len(last.Channels) > 0 && last.Channels[0].Converged == revision
			if !ok {
				w.lastUnconvergedState = fmt.Sprintf("%+v; Nacos has %s", last, w.describeProviders())
			}
			return ok
		})
	}
}

// describeProviders returns a text with all providers in Nacos.
func (w *testRegistry) describeProviders() string {
	var all []string
	for _, service := range w.nacosServer.Services("DEFAULT_GROUP") {
		for _, i := range w.nacosServer.Instances("DEFAULT_GROUP", service) {
			all = append(all, fmt.Sprintf("%s %s %d enabled=%t", service, i.Metadata["bg.color"], i.Port, i.Enable))
		}
	}
	return strings.Join(all, ", ")
}

// record returns the record of a node's interface in Nacos.
func (w *testRegistry) record(n *dubbotest.Node) (model.Instance, bool) {
	for _, i := range w.nacosServer.Instances("DEFAULT_GROUP", serviceOf(n)) {
		if i.Port == uint64(n.Cfg.Port) {
			return i, true
		}
	}
	return model.Instance{}, false
}

// listedWeight returns the weight of a node in Nacos, and reports whether callers can see the node.
func (w *testRegistry) listedWeight(n *dubbotest.Node) (weight float64, ok bool) {
	i, ok := w.record(n)
	return i.Weight, ok && i.Enable
}

func serviceOf(n *dubbotest.Node) string { return "providers:" + n.Cfg.Provide[0] + "::" }

// channelWithStages returns a channel with order and payment, and the given stages.
func channelWithStages(revision int64, blue, green int, stageBlue, stageGreen sdk.Stage) *sdk.Channel {
	ch := activeChannel("checkout", revision, blue, green, "order", "payment")
	ch.Stage = sdk.PerColor[sdk.Stage]{Blue: stageBlue, Green: stageGreen}
	return ch
}

// repliesByColor counts the replies by the colour of the first callee.
func repliesByColor(r dubbotest.Result) (n sdk.PerColor[int]) {
	for tree, count := range r.Replies {
		parts := append(strings.SplitN(tree, "/", 3), "")
		if color, err := sdk.ParseColor(parts[1]); err == nil {
			n = n.With(color, n.Of(color)+count)
		}
	}
	return n
}

// sum returns the total number of calls.
func sum(m map[string]int) (n int) {
	for _, count := range m {
		n += count
	}
	return n
}

// wantSticky fails the test if calls have failed, or if a request has reached both colours.
func wantSticky(t *testing.T, r dubbotest.Result) {
	t.Helper()
	if len(r.Errors) > 0 {
		t.Errorf("%d of %d calls failed: %v", sum(r.Errors), sum(r.Errors)+sum(r.Replies), r.Errors)
	}
	for tree, n := range r.Replies {
		if strings.Contains(tree, "/blue/") && strings.Contains(tree, "/green/") {
			t.Errorf("%d requests crossed: %s", n, tree)
		}
	}
}

// awaitMoreCalls waits until a stream has made the given number of further calls.
func awaitMoreCalls(t *testing.T, n *dubbotest.Node, more int) {
	t.Helper()
	total := func() int {
		r := n.StreamResult()
		return sum(r.Replies) + sum(r.Errors)
	}
	from := total()
	eventually.True(t, "the stream goes on", func() bool { return total() >= from+more })
}

// awaitReachable waits for a response: a provider listens before it is registered.
func awaitReachable(t *testing.T, caller *dubbotest.Node, iface string) {
	t.Helper()
	eventually.True(t, iface+" is registered", func() bool { return len(caller.Call(iface, "", 1, 1).Errors) == 0 })
}

// awaitCallsOnlyOnColor waits until all new calls of a stream go to one colour.
func awaitCallsOnlyOnColor(t *testing.T, n *dubbotest.Node, color sdk.Color) {
	t.Helper()
	eventually.True(t, "all calls go to "+color.String(), func() bool {
		before := repliesByColor(n.StreamResult()).Of(color.Other())
		awaitMoreCalls(t, n, 20)
		return repliesByColor(n.StreamResult()).Of(color.Other()) == before
	})
}

// sleepDuringFault waits while a fault lasts.
func sleepDuringFault(d time.Duration) { time.Sleep(d) } // real clock: the dubbo-go processes must notice the fault
