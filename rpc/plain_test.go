package rpc_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// A service of the channel calls a provider of another application, which does not have the SDK.
// This provider does not count as an instance of the caller's own service.
func TestChannelServiceCallsProviderWithoutSDK(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
			w.registrationMode = mode
			cfg := w.config("legacy", "")
			cfg.WithoutSDK = true
			dubbotest.Start(t, cfg)
			blue, green := w.startBlueAndGreen("order", "x.legacy")
			gateway := w.startGateway(1, "x.order")
			got := gateway.Call("x.order", "x.legacy", 60, 2)
			wantSticky(t, got)
			if c := repliesByColor(got); c.Blue < 10 || c.Green < 10 {
				t.Errorf("split %+v of 60, want about half", c)
			}
			w.awaitConverged(1, blue, green)
			for _, n := range []*dubbotest.Node{blue, green} {
				if crossings := n.Counts().Crossings; len(crossings) > 0 {
					t.Errorf("crossings at order %s: %+v", n.Cfg.Color, crossings)
				}
			}
		})
	}
}

// A provider tells a caller with the SDK from one that only passes the decisions on.
func TestProviderDetectsCallersWithoutTheSDK(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, tt := range [][2]string{{"x.order", dubbotest.Interface}, {"d.order", dubbotest.Interface}, {"x.order", dubbotest.Application}} {
		t.Run(tt[0]+" by "+tt[1], func(t *testing.T) {
			t.Parallel()
			w, iface := newTestRegistry(t, activeChannel("checkout", 5, 1, 1, "order")), tt[0]
			w.registrationMode = tt[1]
			var orders []*dubbotest.Node
			for _, color := range []string{"blue", "green"} {
				cfg := w.config("order", color)
				cfg.Provide = []string{iface}
				orders = append(orders, w.launch(cfg))
			}
			w.awaitConverged(5, orders...)
			cfg := w.config("legacy", "", iface)
			cfg.WithoutSDK = true
			dubbotest.AwaitListed(t, w.launch(cfg))
			gateway := w.startGateway(5, iface, "x.legacy")
			undecided := func() int64 {
				return max(orders[0].State().Channels[0].Undecided, orders[1].State().Channels[0].Undecided)
			}
			wantSticky(t, gateway.Call(iface, "", 10, 1))
			if got := undecided(); got != 1 {
				t.Errorf("after direct calls: got revision %d, want 1 for none", got)
			}
			eventually.True(t, "a call passes legacy", func() bool { return len(gateway.Call("x.legacy", iface, 1, 1).Errors) == 0 })
			if got := undecided(); got != 5 {
				t.Errorf("after calls through a service without the SDK: got revision %d, want 5", got)
			}
		})
	}
}
