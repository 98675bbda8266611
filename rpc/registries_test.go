package rpc_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// A caller with two registries keeps colour and share, whichever registry has which colour: it
// skips a registry without the decided colour.
func TestSeveralRegistries(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	const first, second = 1, 2 // bits
	requests := soak.Pick(60, 200)
	for _, c := range []struct {
		name        string
		mode        string
		blue, green int // the registries where they register
		prefer      bool
		sampled     bool // runs also in the short form of the test
	}{
		{"both in both", dubbotest.Interface, first | second, first | second, false, false},
		{"a colour in each", dubbotest.Interface, first, second, false, true},
		{"a colour in each, by application", dubbotest.Application, first, second, false, true},
		{"one lacks a colour", dubbotest.Interface, first, first | second, false, false},
		{"the preferred one lacks a colour", dubbotest.Interface, second, first | second, true, true},
		{"the preferred one has both", dubbotest.Interface, first | second, first, true, false},
	} {
		if !c.sampled && !soak.On() {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 3, "order", "payment"))
			w.registrationMode = c.mode
			other := devstack.RunT(t)
			start := func(app, color string, where int, consume ...string) *dubbotest.Node {
				cfg := w.config(app, color, consume...)
				cfg.RulesAddr, cfg.Overrides.MetadataAddr = w.nacosServer.Addr(), w.nacosServer.Addr()
				if where&first == 0 {
					cfg.Registry = other.Addr()
				} else if where&second != 0 {
					cfg.ExtraRegistries = []string{other.Addr()}
				}
				if c.prefer {
					cfg.Overrides.PreferredRegistry = w.nacosServer.Addr()
				}
				return w.launch(cfg)
			}
			start("payment", "blue", second)
			start("payment", "green", first)
			blue := start("order", "blue", c.blue, "x.payment")
			start("order", "green", c.green, "x.payment")
			gateway := start("gateway", "", first|second, "x.order", "x.payment")
			w.awaitConverged(1, gateway)
			eventually.True(t, "the order sees the payment of its colour", func() bool {
				return repliesByColor(gateway.Call("x.order", "x.payment", 40, 4)).Green > 0 && len(gateway.Call("x.payment", "", 1, 1).Errors) == 0
			})
			got := gateway.Call("x.order", "x.payment;x.payment", requests, 4)
			wantShare(t, repliesByColor(got), 0.25)
			wantShare(t, repliesByColor(gateway.Call("x.payment", "", requests, 4)), 0.25)
			one := gateway.CallInOneRequest("x.order", "", 20, 2)
			if len(one.Replies) != 1 || len(one.Errors) > 0 {
				t.Errorf("one request's calls went to %v (errors %v), want one colour", one.Replies, one.Errors)
			}
			if n := gateway.Crossings("checkout", "corrected"); n != 0 {
				t.Errorf("%d crossings, want none", n)
			}
			wantInFlight(t, gateway, 0)

			blue.Stop() // calls change their colour only if no registry has it
			eventually.True(t, "green serves all", func() bool {
				r := gateway.Call("x.order", "", 40, 4)
				return len(r.Errors) == 0 && repliesByColor(r).Blue == 0
			})
			if gateway.Crossings("checkout", "corrected") == 0 {
				t.Error("no crossing was counted")
			}
		})
	}
}

// The order of a lane is in another registry than the baseline's. Only requests of the lane reach
// it.
func TestLaneInAnotherRegistry(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	put(t, w.nacosServer, catalog.Index, `{apiVersion: bluegreen/v1, revision: 9, settings: {jitterMax: 0s}, lanes: {f-1: {services: [order]}}}`)
	other := devstack.RunT(t)
	start := func(app, lane, registry string, more ...string) *dubbotest.Node {
		cfg := w.config(app, "")
		cfg.Lane, cfg.Registry, cfg.ExtraRegistries, cfg.RulesAddr, cfg.Overrides.MetadataAddr = lane, registry, more, w.nacosServer.Addr(), w.nacosServer.Addr()
		if app == "gateway" {
			cfg.Consume = []string{"x.order"}
		}
		return w.launch(cfg)
	}
	start("order", "", w.nacosServer.Addr())
	start("order", "f-1", other.Addr())
	for lane, want := range map[string]string{"": "order/neutral", "f-1": "order/f-1"} {
		gateway := start("gateway", lane, w.nacosServer.Addr(), other.Addr())
		eventually.True(t, "both registries are known", func() bool {
			r := gateway.Call("x.order", "", 20, 2)
			return len(r.Errors) == 0 && callees(r)[want] == 20
		})
		if got := gateway.Call("x.order", "", 200, 4); callees(got)[want] != 200 {
			t.Errorf("in lane %q, 200 calls went to %v (errors %v), want %s", lane, callees(got), got.Errors, want)
		}
	}
}
