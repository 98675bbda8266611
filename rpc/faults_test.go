package rpc_test

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Processes start while Nacos is down, and have no stored rules. They start successfully. When they
// see each other, calls follow the rules.
func TestNacosDownAtStart(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	w.nacosServer.Refuse(true)
	began := time.Now()
	blue := dubbotest.Spawn(t, w.config("order", "blue"))
	green := dubbotest.Spawn(t, w.config("order", "green"))
	gateway := dubbotest.Spawn(t, w.config("gateway", "", "x.order"))
	for _, n := range []*dubbotest.Node{blue, green, gateway} {
		n.AwaitReady()
	}
	t.Logf("ready after %v", time.Since(began))
	w.nacosServer.Refuse(false)
	w.awaitConverged(1, blue, green, gateway)
	for _, i := range w.nacosServer.Visible("DEFAULT_GROUP", serviceOf(blue)) {
		for _, x := range i.Instances {
			if x.Metadata["bg.color"] == "" {
				t.Errorf("shown without a colour: %+v", x)
			}
		}
	}
	// A caller that has never had an instance converges without one: it does not know who provides the interface.
	eventually.True(t, "the push with both colours has reached the gateway", func() bool {
		c := repliesByColor(gateway.Call("x.order", "", 20, 1))
		return c.Blue > 0 && c.Green > 0
	})
	got := gateway.Call("x.order", "", 200, 4)
	wantSticky(t, got)
	if c := repliesByColor(got); c.Blue < 60 || c.Green < 60 {
		t.Errorf("split %+v of 200, want about half", c)
	}
}

// Nacos becomes unavailable under load and recovers. Then it crashes and loses all registrations.
// No call fails, and no call changes its colour while Nacos is unavailable. While the processes
// register again one by one, a colour may be missing for a moment.
func TestCallsSurviveNacosOutage(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order", "payment"))
	w.startBlueAndGreen("payment")
	blue, green := w.startBlueAndGreen("order", "x.payment")
	gateway := w.startGateway(1, "x.order")
	w.awaitConverged(1, blue, green)
	gateway.Stream("x.order", "x.payment", 4)
	w.nacosServer.Refuse(true)
	sleepDuringFault(10 * time.Second)
	wantSticky(t, gateway.StreamResult())
	w.nacosServer.Refuse(false)
	back := func() {
		t.Helper()
		for _, n := range []*dubbotest.Node{blue, green} {
			eventually.True(t, "the record is back", func() bool { weight, ok := w.listedWeight(n); return ok && weight == 100 })
		}
	}
	back()
	if err := w.nacosServer.Restart(time.Second); err != nil {
		t.Fatal(err)
	}
	w.publish(channelWithStages(2, 0, 1, sdk.Registered, sdk.Full))
	w.awaitConverged(2, blue, green, gateway)
	eventually.True(t, "blue's weight is lowered", func() bool { weight, ok := w.listedWeight(blue); return ok && weight == 1 })
	awaitCallsOnlyOnColor(t, gateway, sdk.Green)
	if got := gateway.StopStream(); len(got.Errors) > 0 {
		t.Errorf("failed calls: %v", got.Errors)
	}
}

// Pushes are lost, and the poll finds the new rules.
func TestPollFindsRulesAfterLostPushes(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	w.startBlueAndGreen("order")
	cfg := w.config("gateway", "", "x.order")
	cfg.PollMs = 500
	gateway := w.launch(cfg)
	w.awaitConverged(1, gateway)
	w.nacosServer.LosePushes(-1)
	w.publish(activeChannel("checkout", 2, 0, 1, "order"))
	eventually.True(t, "the poll finds the rules", func() bool { return gateway.State().Channels[0].Revision == 2 })
	got := gateway.Call("x.order", "", 50, 2)
	wantSticky(t, got)
	if c := repliesByColor(got); c.Blue != 0 {
		t.Errorf("%d calls to blue, want none", c.Blue)
	}
}

// Nacos confirms a write but loses it. The process notices this when it compares the record.
func TestLostRecordIsWrittenAgain(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	cfg := w.config("order", "blue")
	cfg.ReconcileSeconds = 1
	blue, green := dubbotest.Start(t, cfg), w.start("order", "green")
	w.awaitConverged(1, blue, green)
	w.nacosServer.Control("InstanceRequest", func(devstack.Request) (bool, error) { return true, nil })
	w.publish(activeChannel("checkout", 2, 1, 4, "order"))
	eventually.True(t, "the write was confirmed", func() bool {
		s := blue.Naming()
		return s.Records[0].Confirmed && s.Records[0].Sent.Weight == 25
	})
	if weight, _ := w.listedWeight(blue); weight != 100 {
		t.Fatalf("weight %v: the write was not lost", weight)
	}
	w.nacosServer.Control("InstanceRequest", nil)
	eventually.True(t, "the record is written again", func() bool { weight, ok := w.listedWeight(blue); return ok && weight == 25 })
	eventually.True(t, "no drift is left", func() bool { return blue.Naming().Records[0].Drift == "" })
}

// The connection breaks while a change is being written.
func TestConnectionBreaksDuringRegistryWrite(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, c := range []struct {
		name  string
		fault func(dev *devstack.Server) (end func())
	}{
		{"the answer is lost", func(dev *devstack.Server) func() {
			dev.Stall("InstanceRequest", time.Minute)
			return func() { dev.Stall("InstanceRequest", 0) }
		}},
		{"the request is lost", func(dev *devstack.Server) func() {
			cut := make(chan struct{})
			dev.Control("InstanceRequest", func(devstack.Request) (bool, error) { <-cut; return true, nil })
			return func() { close(cut); dev.Control("InstanceRequest", nil) }
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
			blue, green := w.startBlueAndGreen("order")
			gateway := w.startGateway(1, "x.order")
			w.awaitConverged(1, blue, green)
			gateway.Stream("x.order", "", 2)
			end := c.fault(w.nacosServer)
			w.publish(channelWithStages(2, 0, 1, sdk.Out, sdk.Full))
			eventually.True(t, "the write is under way", func() bool {
				s := blue.Naming()
				return !s.Records[0].Wanted.Enabled
			})
			awaitCallsOnlyOnColor(t, gateway, sdk.Green)
			w.nacosServer.DropConnections()
			end()
			eventually.True(t, "blue is hidden", func() bool { i, ok := w.record(blue); return ok && !i.Enable })
			w.awaitConverged(2, blue, green, gateway)
			wantSticky(t, gateway.StopStream())
		})
	}
}

// An operator edits a weight in the Nacos console.
func TestConsoleOverride(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	cfg := w.config("order", "blue")
	cfg.ReconcileSeconds = 1
	blue := dubbotest.Start(t, cfg)
	w.start("order", "green")
	gateway := w.startGateway(1, "x.order")
	w.awaitConverged(1, blue)
	weight := 7.0
	if err := w.nacosServer.UpdateInstance("DEFAULT_GROUP", serviceOf(blue), "127.0.0.1", uint64(blue.Cfg.Port), devstack.Overlay{Weight: &weight}); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the override is reported", func() bool {
		return slices.Contains(message.Strings(blue.State().Channels[0].Blind), "registry: overridden")
	})
	if got, want := blue.Naming().Records[0].Drift, "weight is 7, not 100"; got != want {
		t.Errorf("drift %q, want %q", got, want)
	}
	got := gateway.Call("x.order", "", 400, 4)
	wantSticky(t, got)
	if c := repliesByColor(got); c.Blue < 156 || c.Blue > 244 { // 200 ± 4.4 standard deviations
		t.Errorf("%d of 400 calls were blue, want about 200", c.Blue)
	}
	writes := blue.Naming().Writes
	if writes > 3 {
		t.Errorf("%d writes against an override, want at most one besides registration and rules", writes)
	}
}
