package rpc_test

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// A lane has its own order. Requests of the lane reach it, also after a call through the baseline's
// payment, and keep to one colour in all other services. No other request reaches it, with or
// without the SDK.
func TestLanes(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	requests := soak.Pick(60, 200)
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t)
			w.registrationMode = mode
			checkout := activeChannel("checkout", 1, 1, 1, "order", "payment")
			w.publish(checkout)
			put(t, w.nacosServer, catalog.Index, `{apiVersion: bluegreen/v1, revision: 9, channels: {checkout: 1}, settings: {jitterMax: 0s},
				lanes: {f-1: {services: [order]}}}`)
			w.startBlueAndGreen("payment", "x.order")
			blueOrder, greenOrder := w.startBlueAndGreen("order", "x.payment")
			in := func(app string, consume ...string) *dubbotest.Node {
				cfg := w.config(app, "", consume...)
				cfg.Lane = "f-1"
				return w.launch(cfg)
			}
			in("order", "x.payment")
			tester, gateway := in("gateway", "x.payment"), w.start("gateway", "", "x.payment", "x.order")
			plain := w.config("gateway", "", "x.order")
			plain.WithoutSDK = true
			dubbotest.AwaitListed(t, blueOrder, greenOrder)
			outsider := w.launch(plain)
			w.awaitConverged(1, tester, gateway)

			eventually.True(t, "requests of the lane come to its order", func() bool {
				return allRepliesMatch(tester.Call("x.payment", "x.order", 20, 1), func(tree string) bool { return strings.Contains(tree, "order/f-1/") })
			})
			got := tester.Call("x.payment", "x.order(x.payment);x.order", requests, 4)
			blue := 0
			for tree, n := range got.Replies {
				if strings.Contains(tree, "order/blue") || strings.Contains(tree, "order/green") {
					t.Errorf("%d requests of the lane left it: %s", n, tree)
				}
				if strings.Contains(tree, "/blue/") && strings.Contains(tree, "/green/") {
					t.Errorf("%d requests of the lane crossed: %s", n, tree)
				}
				if strings.Contains(tree, "/blue/") {
					blue += n
				}
			}
			if len(got.Errors) > 0 || blue == 0 || blue == requests {
				t.Errorf("%d of %d requests are blue, failed %v", blue, requests, got.Errors)
			}
			for who, r := range map[string]dubbotest.Result{
				"a request in no lane": gateway.Call("x.payment", "x.order", requests, 4), "called directly": gateway.Call("x.order", "", requests, 4),
			} {
				if len(r.Errors) > 0 || !allRepliesMatch(r, func(tree string) bool { return !strings.Contains(tree, "f-1") }) {
					t.Errorf("%s: %v, failed %v", who, r.Replies, r.Errors)
				}
			}
			leaked := 0
			for tree, n := range outsider.Call("x.order", "", 1000, 4).Replies {
				if strings.Contains(tree, "f-1") {
					leaked += n
				}
			}
			if leaked > 0 {
				t.Errorf("a caller without the SDK met the lane in %d of 1000 calls, want none", leaked)
			}

			blueOrder.Stop()
			greenOrder.Stop()
			eventually.True(t, "requests in no lane fail without a baseline", func() bool {
				r := gateway.Call("x.order", "", 20, 1)
				for tree := range r.Replies {
					if strings.Contains(tree, "f-1") {
						t.Fatalf("a request in no lane met the lane: %s", tree)
					}
				}
				return len(r.Replies) == 0
			})
			if r := tester.Call("x.payment", "x.order", 20, 1); !allRepliesMatch(r, func(tree string) bool { return strings.Contains(tree, "order/f-1/") }) {
				t.Errorf("requests of the lane without a baseline: %v, failed %v", r.Replies, r.Errors)
			}
		})
	}
}

// allRepliesMatch reports whether ok returns true for all replies.
func allRepliesMatch(r dubbotest.Result, ok func(tree string) bool) bool {
	for tree := range r.Replies {
		if !ok(tree) {
			return false
		}
	}
	return len(r.Replies) > 0 && len(r.Errors) == 0
}
