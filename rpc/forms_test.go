package rpc_test

import (
	"math"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// interfacesOfApps returns the interfaces that the apps offer: one for each protocol and kind of service.
func interfacesOfApps(apps ...string) (all []string) {
	for _, app := range apps {
		for _, kind := range []string{"x.", "d.", "n.", "s."} {
			all = append(all, kind+app)
		}
	}
	return all
}

// startAppsWithAllInterfaceKinds starts a registry in which every app offers every kind of interface.
func startAppsWithAllInterfaceKinds(t *testing.T, mode string) (w *testRegistry, gateway *dubbotest.Node, order []*dubbotest.Node) {
	t.Helper()
	w = newTestRegistry(t, activeChannel("checkout", 1, 1, 3, "order", "payment"))
	w.registrationMode = mode
	start := func(app, color string, consume ...string) *dubbotest.Node {
		cfg := w.config(app, color, consume...)
		cfg.Provide = interfacesOfApps(app)
		return w.launch(cfg)
	}
	start("payment", "blue")
	start("payment", "green")
	pricing := start("pricing", "", interfacesOfApps("payment")...)
	for _, color := range []string{"blue", "green"} {
		order = append(order, start("order", color, interfacesOfApps("payment", "pricing")...))
	}
	gateway = w.start("gateway", "", interfacesOfApps("order")...)
	w.awaitConverged(1, append([]*dubbotest.Node{gateway, pricing}, order...)...)
	return w, gateway, order
}

// wantShare fails the test unless the given part of the calls was blue. The tolerance is 5 standard
// deviations, which a correct share exceeds in one of a million runs.
func wantShare(t *testing.T, got sdk.PerColor[int], part float64) {
	t.Helper()
	n := float64(got.Blue + got.Green)
	if off := math.Abs(float64(got.Blue) - n*part); n == 0 || off > 5*math.Sqrt(n*part*(1-part)) {
		t.Errorf("split %+v, want %.0f %% blue", got, 100*part)
	}
}

// Every form of call keeps its colour and the share, and so do the calls that it causes.
func TestEveryKindOfCallKeepsItsColour(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	_, gateway, order := startAppsWithAllInterfaceKinds(t, dubbotest.Interface)
	const nested = "x.payment;d.payment;n.payment;s.payment#Talk;x.pricing(d.payment;s.payment#Up);d.pricing(x.payment;n.payment#generic)"
	plan := strings.NewReplacer("#Talk", dubbotest.BidiStream, "#Up", dubbotest.ClientStream).Replace(nested)
	var all sdk.PerColor[int]
	requests := soak.Pick(10, 80)
	for _, form := range []string{
		"x.order", "d.order", "n.order",
		"d.order@forking", "n.order@forking", // the caller gets a copy of the reply
		"n.order" + dubbotest.Generic, "d.order" + dubbotest.Generic, "d.order" + dubbotest.Async,
		"s.order" + dubbotest.ClientStream, "s.order" + dubbotest.ServerStream, "s.order" + dubbotest.BidiStream,
	} {
		t.Run(form, func(t *testing.T) {
			if got := gateway.Call(form, "", 1, 1); len(got.Errors) > 0 {
				t.Fatal(got.Errors)
			}
			got := gateway.Call(form, plan, requests, 4)
			wantSticky(t, got)
			c := repliesByColor(got)
			wantShare(t, c, 0.25)
			all.Blue, all.Green = all.Blue+c.Blue, all.Green+c.Green
			one := gateway.CallInOneRequest(form, "d.payment;x.payment", 10, 2)
			if len(one.Replies) != 1 || len(one.Errors) > 0 {
				t.Errorf("one request's calls went to %v (errors %v), want one tree", one.Replies, one.Errors)
			}
		})
	}
	wantShare(t, all, 0.25)
	for _, n := range order {
		wantNoMisroutedCalls(t, n)
		wantInFlight(t, n, 0)
	}
	wantInFlight(t, gateway, 0)
}

// wantNoMisroutedCalls fails the test if a node has received calls that were decided for the other
// colour.
func wantNoMisroutedCalls(t *testing.T, n *dubbotest.Node) {
	t.Helper()
	for _, d := range n.Counts().Decisions {
		if d.Reason == sdk.Arrived {
			t.Errorf("%d calls reached %s %s against their decision", d.Count, n.Cfg.App, n.Cfg.Color)
		}
	}
}
