package rpc_test

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Calls keep their colour and the share also in the other registration modes.
func TestCallsKeepTheirColourInAllRegistrationModes(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Application, dubbotest.All} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 3, "order", "payment"))
			w.registrationMode = mode
			w.startBlueAndGreen("payment")
			w.start("pricing", "", "x.payment")
			blue, green := w.startBlueAndGreen("order", "x.payment", "x.pricing")
			gateway := w.startGateway(1, "x.order")
			w.awaitConverged(1, blue, green)
			got := gateway.Call("x.order", "x.payment;x.pricing(x.payment);x.payment", soak.Pick(60, 400), 4)
			wantSticky(t, got)
			wantShare(t, repliesByColor(got), 0.25)
			report := gateway.State()
			sections, err := sdk.ReadSections[struct{ ClientTimeout time.Duration }](&report, "rpc")
			if err != nil || len(sections) != 1 || sections[0].ClientTimeout != 20*time.Second {
				t.Errorf("reported %v, %v, want the timeout of 20s", sections, err)
			}
		})
	}
}

// All attempts of one call go to one colour, whichever instances fail.
func TestRetriesKeepTheirColour(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	var nodes []*dubbotest.Node
	for range 2 {
		blue, green := w.startBlueAndGreen("order")
		nodes = append(nodes, blue, green)
	}
	cfg := w.config("gateway", "", "x.order")
	cfg.Retries = 2
	gateway := w.launch(cfg)
	w.awaitConverged(1, gateway)
	eventually.True(t, "the gateway sees all four", func() bool { return len(gateway.Call("x.order", "", 40, 1).Replies) == 4 })
	before := 0
	for _, n := range nodes {
		before += startedRequests(n)
	}
	got := gateway.Call("x.order", "@fail(3)", 100, 1)
	attempts := -before
	for _, n := range nodes {
		attempts += startedRequests(n)
		for _, d := range n.Counts().Decisions {
			if d.Reason == "arrived" {
				t.Errorf("%d attempts arrived at %s against their decision", d.Count, n.Cfg.Color)
			}
		}
	}
	if want := sum(got.Replies) + 4*3; attempts != want {
		t.Errorf("%d attempts for %d answers, want %d: 12 fail", attempts, sum(got.Replies), want)
	}
	if sum(got.Errors) > 4 { // three attempts in a row at one node: at most once each
		t.Errorf("errors: %v", got.Errors)
	}
	if crossed := gateway.Crossings("checkout", "corrected"); crossed != 0 {
		t.Errorf("%d crossings, want none", crossed)
	}
}

func startedRequests(n *dubbotest.Node) int {
	s := n.State().Channels[0].Starts
	return int(s.Blue + s.Green)
}

// A caller keeps its connections when weights change.
func TestConnectionsSurviveWeightChanges(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	blue, green := w.startBlueAndGreen("order")
	gateway := w.startGateway(1, "x.order")
	gateway.Stream("x.order", "", 2)
	awaitMoreCalls(t, gateway, 50)
	before := connections(t, blue.Cfg.Port, green.Cfg.Port)
	changes := soak.Pick(5, 20)
	for i := range changes {
		percent := 5 * (i + 1) % 99
		w.publish(activeChannel("checkout", int64(i+2), percent, 100-percent, "order"))
		w.awaitConverged(int64(i+2), blue, green, gateway)
		awaitMoreCalls(t, gateway, 2)
	}
	after := connections(t, blue.Cfg.Port, green.Cfg.Port)
	if fmt.Sprint(before) != fmt.Sprint(after) {
		t.Errorf("connections %v have become %v", before, after)
	}
	wantSticky(t, gateway.StopStream())
	if n := blue.Naming().Writes + green.Naming().Writes; n < int64(changes) {
		t.Errorf("%d registrations: the weights have not changed", n)
	}
}

// connections returns the callers' ends of the TCP connections to the ports.
func connections(t *testing.T, ports ...int) map[string]bool {
	t.Helper()
	f, err := os.Open("/proc/net/tcp")
	if err != nil {
		t.Skip("no list of connections here: ", err)
	}
	defer f.Close()
	const established = "01"
	found := map[string]bool{}
	for lines := bufio.NewScanner(f); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) < 4 || fields[3] != established {
			continue
		}
		for _, port := range ports {
			if strings.HasSuffix(fields[2], fmt.Sprintf(":%04X", port)) {
				found[fields[1]] = true
			}
		}
	}
	if len(found) == 0 {
		t.Fatal("no connections found")
	}
	return found
}

// Serving processes are replaced one after the other, without draining them first. The callers
// learn of each stop in time, so no call fails.
func TestRollingRestarts(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	patient := func(color string) *dubbotest.Node {
		cfg := w.config("order", color)
		cfg.SkipStopNotice = false
		return dubbotest.Start(t, cfg)
	}
	blue := patient("blue")
	w.start("order", "green")
	gateway := w.startGateway(1, "x.order")
	gateway.Stream("x.order", "@wait(20)", 4)
	for range soak.Pick(2, 5) {
		next := patient("blue")
		w.awaitConverged(1, next)
		eventually.True(t, "the new process serves", func() bool { return startedRequests(next) > 0 })
		blue.Stop()
		blue = next
	}
	wantSticky(t, gateway.StopStream())
	if crossed := gateway.Crossings("checkout", "corrected"); crossed != 0 {
		t.Errorf("%d crossings, want none", crossed)
	}
}
