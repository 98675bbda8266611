package rpc_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A drained process starts with a last-good file from before the release, and Nacos answers late. Then its
// colour is opened, but one caller's list is older than the registration.
func TestOutdatedRulesAndListsSendNoCallToADrainedColour(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, channelWithStages(1, 0, 1, sdk.Out, sdk.Full))
	w.start("payment", "green")
	blueOrder, greenOrder := w.startBlueAndGreen("order", "x.payment")
	gateway := w.startGateway(1, "x.order")
	w.awaitConverged(1, blueOrder, greenOrder)

	cfg := w.config("payment", "blue")
	cfg.Dir = t.TempDir()
	const noRelease = "index: |\n  apiVersion: bluegreen/v1\n  revision: 1\n  channels: {}\n  owners: {}\nchannels: {}\n"
	if err := os.WriteFile(filepath.Join(cfg.Dir, "last-good.yaml"), []byte(noRelease), 0o600); err != nil {
		t.Fatal(err)
	}
	w.nacosServer.Stall("ConfigQueryRequest", 2*time.Second)
	bluePayment := dubbotest.Start(t, cfg)
	w.nacosServer.Stall("ConfigQueryRequest", 0)
	w.awaitConverged(1, bluePayment)
	for _, list := range w.nacosServer.Visible("DEFAULT_GROUP", serviceOf(bluePayment)) {
		for _, i := range list.Instances {
			if i.Port == uint64(bluePayment.Cfg.Port) {
				t.Fatalf("the drained process was shown at %v", list.Time)
			}
		}
	}

	w.nacosServer.HoldPushes(func(c devstack.Conn) bool {
		return c.Labels["app_color"] == "blue" && c.Publishes(serviceOf(blueOrder))
	})
	w.publish(channelWithStages(2, 0, 1, sdk.Registered, sdk.Full))
	eventually.True(t, "blue payment is enabled", func() bool { _, ok := w.listedWeight(bluePayment); return ok })
	eventually.True(t, "blue order reports that it lacks blue payment", func() bool {
		state := blueOrder.State().Channels[0]
		return state.Revision == 2 && state.Converged != 2 && slices.Contains(message.Strings(state.Blind), "payment/blue")
	})
	wantSticky(t, gateway.Call("x.order", "x.payment", 40, 4))
	w.nacosServer.HoldPushes(nil)
	w.awaitConverged(2, blueOrder, gateway)
	w.publish(channelWithStages(3, 1, 1, sdk.Full, sdk.Full))
	w.awaitConverged(3, gateway)
	got := gateway.Call("x.order", "x.payment", 100, 4)
	wantSticky(t, got)
	wantShare(t, repliesByColor(got), 0.5)
}

// A call reaches the other colour if a process without the SDK selects the instance, or if the colour has
// no instance.
func TestCallsAfterACrossing(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order", "payment", "stock"))
	w.startBlueAndGreen("payment")
	blueStock, _ := w.startBlueAndGreen("stock")
	blue, green := w.startBlueAndGreen("order", "x.payment", "x.stock")
	dubbotest.AwaitListed(t, blue, green)
	cfg := w.config("legacy", "", "x.order")
	cfg.WithoutSDK = true
	w.launch(cfg)
	gateway := w.startGateway(1, "x.order", "x.legacy")
	w.awaitConverged(1, blue, green)
	awaitReachable(t, gateway, "x.legacy")
	t.Run("the colour of the instance replaces the decision", func(t *testing.T) {
		wantSticky(t, gateway.Call("x.legacy", "x.order(x.payment;x.stock)", 40, 4))
	})
	t.Run("only the call to the missing service changes its colour", func(t *testing.T) {
		w.publish(activeChannel("checkout", 2, 1, 0, "order", "payment", "stock"))
		w.awaitConverged(2, gateway, blue)
		blueStock.Kill()
		eventually.True(t, "blue order lacks blue stock", func() bool {
			return slices.Contains(message.Strings(blue.State().Channels[0].Blind), "stock/blue")
		})
		got := gateway.Call("x.order", "x.stock;@after(20;x.payment);x.payment", 40, 4)
		for tree := range got.Replies {
			if strings.Count(tree, "/green/") != 1 || !strings.Contains(tree, "stock/green") {
				t.Errorf("got %s, want stock on green and all others on blue", tree)
			}
		}
		if len(got.Errors) > 0 {
			t.Errorf("calls failed: %v", got.Errors)
		}
	})
}

// The calls take longer than dubbo-go waits for at a stop. At their end, they call another service.
func TestLongCallsSurviveSIGTERM(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			const calls = 8
			w := newTestRegistry(t, channelWithStages(1, 0, 1, sdk.Out, sdk.Full))
			w.registrationMode = mode
			w.start("payment", "green")
			cfg := w.config("order", "green", "x.payment")
			cfg.SkipStopNotice = false
			order := w.launch(cfg)
			gateway := w.startGateway(1, "x.order@failfast")
			eventually.True(t, "a call reaches payment", func() bool { return len(gateway.Call("x.order@failfast", "x.payment", 1, 1).Errors) == 0 })
			done := make(chan dubbotest.Result, 1)
			go func() { done <- gateway.Call("x.order@failfast", "@after(9000;x.payment)", calls, calls) }()
			wantInFlight(t, order, calls)
			order.Signal(syscall.SIGTERM)
			if got := eventually.Received(t, "the calls have ended", done); sum(got.Replies) != calls {
				t.Errorf("%d of %d calls got a reply: %v", sum(got.Replies), calls, got.Errors)
			}
			if code := order.ExitCode(); code != 0 {
				t.Errorf("got exit code %d: %s", code, order.Log())
			}
		})
	}
}
