package rpc_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// If a colour has no instances, its calls go to the other colour, and each one is counted as a
// crossing.
func TestColourWithoutInstances(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	w.start("order", "green")
	gateway := w.start("gateway", "", "x.order")
	eventually.True(t, "the gateway sees green", func() bool { return len(gateway.Call("x.order", "", 1, 1).Replies) == 1 })
	before, crossedBefore := blueDecisionCount(gateway), gateway.Crossings("checkout", "corrected")
	got := gateway.Call("x.order", "", 200, 4)
	wantSticky(t, got)
	if c := repliesByColor(got); c.Green != 200 {
		t.Errorf("%d of 200 calls were green, want all", c.Green)
	}
	decided := blueDecisionCount(gateway) - before
	if crossed := gateway.Crossings("checkout", "corrected") - crossedBefore; crossed != decided || crossed < 60 {
		t.Errorf("%d crossings for %d requests decided blue, want as many and about 100", crossed, decided)
	}
	if blind := gateway.State().Channels[0].Blind; len(blind) != 1 || blind[0].String() != "order/blue" {
		t.Errorf("blind to %v, want order/blue", blind)
	}
}

func blueDecisionCount(n *dubbotest.Node) (requests int64) {
	for _, d := range n.Counts().Decisions {
		if d.Color == sdk.Blue {
			requests += d.Count
		}
	}
	return requests
}

// With whenEmpty: fail, a caller that has seen the colour before refuses the call.
func TestCallToColourWithoutInstancesFailsWithPolicyFail(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	fail := activeChannel("checkout", 1, 1, 1, "order")
	fail.WhenEmpty = sdk.Fail
	w := newTestRegistry(t, fail)
	blue, _ := w.startBlueAndGreen("order")
	gateway := w.startGateway(1, "x.order")
	blue.Kill()
	eventually.True(t, "the gateway sees nothing of blue", func() bool {
		blind := gateway.State().Channels[0].Blind
		return len(blind) == 1 && blind[0].String() == "order/blue"
	})
	got := gateway.Call("x.order", "", 100, 4)
	if c := repliesByColor(got); c.Blue != 0 || c.Green < 25 {
		t.Errorf("answers %+v, want only green ones", c)
	}
	const want = "bluegreen: no live blue instance of service order (channel checkout, decided at revision 1, whenEmpty: fail)"
	if n := got.Errors[want]; n < 25 || n != sum(got.Errors) {
		t.Errorf("errors %v, want only %q", got.Errors, want)
	}
}

// All processes of a colour are killed during a ramp, under load. A caller notices this when its
// connections break or when the registry reports it. Only calls in flight, and those sent before
// the caller noticed, may fail.
func TestAllProcessesOfOneColourAreKilled(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 3, "order"))
	var blues []*dubbotest.Node
	for range 2 {
		blues = append(blues, w.start("order", "blue"))
	}
	w.start("order", "green")
	const callers = 6
	cfg := w.config("gateway", "", "x.order")
	cfg.Retries = 2
	gateway := w.launch(cfg)
	w.awaitConverged(1, gateway)
	gateway.Stream("x.order", "@wait(5)", callers)
	awaitMoreCalls(t, gateway, 100)
	w.publish(activeChannel("checkout", 2, 1, 1, "order"))
	w.awaitConverged(2, gateway)
	killed := time.Now()
	for _, n := range blues {
		n.Kill()
	}
	eventually.True(t, "the gateway is told", func() bool { return fmt.Sprint(gateway.State().Channels[0].Blind) == "[order/blue]" })
	noticed := time.Since(killed)
	then := gateway.StreamResult()
	awaitMoreCalls(t, gateway, 200)
	got := gateway.StopStream()
	t.Logf("noticed within %v; %d calls failed until then, %d after it, %d did not: %v",
		noticed, sum(then.Errors), sum(got.Errors)-sum(then.Errors), sum(got.Replies), got.Errors)
	// One call takes about 30 ms to fail. The later the gateway notices, the more calls it sends.
	if limit := callers * (2 + int(noticed/(30*time.Millisecond))); sum(got.Errors) > limit {
		t.Errorf("%d calls failed, want at most %d, those in flight and what each caller sent until it knew: %v", sum(got.Errors), limit, got.Errors)
	}
	if late := sum(got.Errors) - sum(then.Errors); late > callers {
		t.Errorf("%d calls failed after the gateway knew, want at most those in flight: %v", late, got.Errors)
	}
	if green := repliesByColor(got).Green - repliesByColor(then).Green; green < 190 {
		t.Errorf("%d of 200 calls went over to green", green)
	}
	if crossed := gateway.Crossings("checkout", "corrected"); crossed < 60 {
		t.Errorf("%d crossings counted, want about 100", crossed)
	}
}

// A drained process loses its connection to Nacos and reconnects. It never becomes visible to
// callers.
func TestDrainedProcessStaysDisabledAfterReconnect(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, channelWithStages(1, 0, 1, sdk.Out, sdk.Full))
	green := w.start("order", "green")
	blue := w.start("order", "blue")
	gateway := w.startGateway(1, "x.order")
	w.awaitConverged(1, green, blue)
	gateway.Stream("x.order", "", 2)
	isBlue := func(c devstack.Conn) bool { return c.Labels["app_color"] == "blue" }
	if w.nacosServer.ExcludeClient(isBlue) == 0 {
		t.Fatalf("no connection of blue among %+v", w.nacosServer.Clients())
	}
	if _, ok := w.record(blue); ok {
		t.Fatal("blue's record has not gone with its connection")
	}
	sleepDuringFault(2 * time.Second)
	w.nacosServer.Readmit()
	eventually.True(t, "blue's record is back", func() bool { _, ok := w.record(blue); return ok })
	if _, ok := w.listedWeight(blue); ok {
		t.Error("blue came back enabled")
	}
	awaitMoreCalls(t, gateway, 30)
	for _, v := range w.nacosServer.Visible("DEFAULT_GROUP", serviceOf(blue)) {
		for _, i := range v.Instances {
			if i.Port == uint64(blue.Cfg.Port) {
				t.Errorf("blue was shown at %v", v.Time)
			}
		}
	}
	got := gateway.StopStream()
	wantSticky(t, got)
	if c := repliesByColor(got); c.Blue != 0 {
		t.Errorf("%d calls went to the drained process", c.Blue)
	}
	if errors := blue.State().Problems; len(errors) > 0 {
		t.Errorf("problems: %q", errors)
	}
}
