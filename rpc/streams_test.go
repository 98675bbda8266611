package rpc_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A stream stays on the colour on which it was opened, even if the rules change. It counts as in
// flight at both ends until it is over.
func TestStreamsKeepTheirColour(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order", "payment"))
	start := func(app, color string, consume ...string) *dubbotest.Node {
		cfg := w.config(app, color, consume...)
		cfg.Provide = []string{"s." + app}
		return w.launch(cfg)
	}
	start("payment", "blue")
	start("payment", "green")
	blue, green := start("order", "blue", "s.payment"), start("order", "green", "s.payment")
	gateway := w.startGateway(1, "s.order")
	w.awaitConverged(1, blue, green)
	const streams = 20
	opened := gateway.OpenStreams("s.order", "", streams)
	wantSticky(t, opened)
	c := repliesByColor(opened)
	if c.Blue == 0 || c.Green == 0 || c.Blue+c.Green != streams {
		t.Fatalf("%d streams are %+v, want some of each colour", streams, c)
	}
	want := sdk.PerColor[int64]{Blue: int64(c.Blue), Green: int64(c.Green)}
	if got := gateway.State().Channels[0].InFlight; got != want {
		t.Errorf("%+v in flight at the caller, want %+v", got, want)
	}
	if got := blue.State().Channels[0].InFlight; got != (sdk.PerColor[int64]{Blue: want.Blue}) {
		t.Errorf("%+v in flight at blue, want %d", got, want.Blue)
	}
	w.publish(activeChannel("checkout", 2, 0, 1, "order", "payment"))
	w.awaitConverged(2, gateway, blue, green)
	for range 3 {
		said := gateway.SendOnStreams("s.payment;s.payment#talk")
		wantSticky(t, said)
		if got := repliesByColor(said); got != c {
			t.Errorf("streams are %+v now, were %+v", got, c)
		}
	}
	if got := repliesByColor(gateway.Call("s.order", "", 20, 1)); got.Blue != 0 {
		t.Errorf("%d new calls are blue, want none", got.Blue)
	}
	wantInFlight(t, gateway, streams)
	if ended := gateway.CloseStreams(); len(ended.Errors) > 0 {
		t.Error(ended.Errors)
	}
	for _, n := range []*dubbotest.Node{gateway, blue, green} {
		wantInFlight(t, n, 0)
	}
}

// A call without a reply carries its decisions, and is counted by the provider.
func TestOneWayCallCarriesDecisions(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 3, "order", "payment"))
	start := func(app, color string, consume ...string) *dubbotest.Node {
		cfg := w.config(app, color, consume...)
		cfg.Provide = []string{"d." + app}
		return w.launch(cfg)
	}
	payments := []*dubbotest.Node{start("payment", "blue"), start("payment", "green")}
	orders := []*dubbotest.Node{start("order", "blue", "d.payment"), start("order", "green", "d.payment")}
	gateway := w.startGateway(1, "d.order")
	w.awaitConverged(1, orders...)
	const calls = 200
	got := gateway.Call("d.order"+dubbotest.OneWay, "d.payment"+dubbotest.OneWay, calls, 4)
	if len(got.Errors) > 0 {
		t.Fatal(got.Errors)
	}
	for _, nodes := range [][]*dubbotest.Node{orders, payments} {
		eventually.True(t, "all have arrived", func() bool { return startedRequests(nodes[0])+startedRequests(nodes[1]) == calls })
		wantShare(t, sdk.PerColor[int]{Blue: startedRequests(nodes[0]), Green: startedRequests(nodes[1])}, 0.25)
		for _, n := range nodes {
			wantNoMisroutedCalls(t, n)
			wantInFlight(t, n, 0)
		}
	}
	if startedRequests(orders[0]) != startedRequests(payments[0]) {
		t.Errorf("%d orders and %d payments are blue, want as many", startedRequests(orders[0]), startedRequests(payments[0]))
	}
}

func TestStreamFromBeforeTheReleaseIsInFlight(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	before := activeChannel("checkout", 1, 1, 1, "order")
	before.State = sdk.Idle
	w := newTestRegistry(t, before)
	cfg := w.config("order", "blue")
	cfg.Provide = []string{"s.order"}
	blue := w.launch(cfg)
	gateway := w.startGateway(1, "s.order")
	if opened := gateway.OpenStreams("s.order", "", 3); len(opened.Errors) > 0 {
		t.Fatal(opened.Errors)
	}
	w.publish(activeChannel("checkout", 2, 0, 1, "order"))
	eventually.True(t, "the streams are counted and named", func() bool {
		got := blue.State().Channels[0]
		return got.InFlight.Blue == 3 && len(got.Tasks) == 1
	})
	gateway.CloseStreams()
	wantInFlight(t, blue, 0)
}
