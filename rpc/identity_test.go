package rpc_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// startWithSpecialSettings starts a node with special settings.
func (w *testRegistry) startWithSpecialSettings(app, color string, s dubbotest.Overrides, consume ...string) *dubbotest.Node {
	w.t.Helper()
	cfg := w.config(app, color, consume...)
	cfg.Overrides = s
	if s.DirectURLs != nil {
		cfg.RulesAddr = cfg.Registry // no reference leads to it
	}
	return w.launch(cfg)
}

// callees returns the nodes that have responded, as app/color, with the number of responses.
func callees(r dubbotest.Result) map[string]int {
	who := map[string]int{}
	for tree, n := range r.Replies {
		parts := strings.SplitN(tree, "/", 3)
		who[parts[0]+"/"+parts[1]] += n
	}
	return who
}

// countLogLines counts the lines in a node's log that contain all the words.
func countLogLines(n *dubbotest.Node, words ...string) (lines int) {
	for line := range strings.Lines(n.Log()) {
		if !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(line, w) }) {
			lines++
		}
	}
	return lines
}

// wantWarning waits for a line with all the words in a node's log, and checks that there is only
// one.
func wantWarning(t *testing.T, n *dubbotest.Node, words ...string) {
	t.Helper()
	eventually.True(t, n.Cfg.App+" warns", func() bool { return countLogLines(n, words...) > 0 })
	if got := countLogLines(n, words...); got != 1 {
		t.Errorf("%s warned %d times, want once", n.Cfg.App, got)
	}
}

// wantCalls makes calls until all wanted nodes have responded. It fails the test if another node
// responds or a call fails.
func wantCalls(t *testing.T, caller *dubbotest.Node, iface string, want ...string) {
	t.Helper()
	who := map[string]int{}
	defer func() {
		if t.Failed() {
			t.Logf("%s was answered by %v", iface, who)
		}
	}()
	eventually.True(t, fmt.Sprintf("%s is answered by %v", iface, want), func() bool {
		r := caller.Call(iface, "", 30, 2)
		if len(r.Errors) > 0 {
			t.Fatalf("%s: %v", iface, r.Errors)
		}
		for x, n := range callees(r) {
			who[x] += n
		}
		return !slices.ContainsFunc(want, func(x string) bool { return who[x] == 0 })
	})
	for x := range who {
		if !slices.Contains(want, x) {
			t.Errorf("%s was answered by %v, want %v only", iface, who, want)
		}
	}
}

// Callers and providers can use any combination of registration modes: by interface, by
// application, or both.
func TestModesOfRegistration(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	modes := []string{dubbotest.Interface, dubbotest.Application, dubbotest.All}
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 0, "order-interface", "order-application", "order-all"))
	for _, w.registrationMode = range modes {
		w.startBlueAndGreen("order-" + w.registrationMode)
	}
	for _, w.registrationMode = range modes {
		var consume []string
		for _, provider := range modes {
			if w.registrationMode == provider || w.registrationMode == dubbotest.All || provider == dubbotest.All {
				consume = append(consume, "x.order-"+provider)
			}
		}
		caller := w.start("gateway", "", consume...)
		w.awaitConverged(1, caller)
		for _, iface := range consume {
			wantCalls(t, caller, iface, strings.TrimPrefix(iface, "x.")+"/blue")
		}
		if crossings := caller.Counts().Crossings; len(crossings) > 0 {
			t.Errorf("crossings of a caller by %s: %+v", w.registrationMode, crossings)
		}
		if s := caller.State().Sights; len(s.Uncoloured)+len(s.Shared) > 0 {
			t.Errorf("a caller by %s sees %+v", w.registrationMode, s)
		}
	}
}

// Providers without the SDK run next to coloured ones of the same service. They serve only while no
// coloured one is live, and the reports of the callers list them.
func TestNeutralProviders(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application, dubbotest.All} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
			w.registrationMode = mode
			cfg := w.config("order", "")
			cfg.WithoutSDK = true
			plain := w.launch(cfg)
			gateway := w.start("gateway", "", "x.order")
			awaitReachable(t, gateway, "x.order")
			wantCalls(t, gateway, "x.order", "order/neutral")
			blue, green := w.startBlueAndGreen("order")
			// The caller had converged before, because it had seen only neutral instances.
			eventually.True(t, "a coloured one is seen", func() bool { return callees(gateway.Call("x.order", "", 1, 1))["order/neutral"] == 0 })
			w.awaitConverged(1, gateway)
			wantCalls(t, gateway, "x.order", "order/blue", "order/green")
			want := []sdk.Sighting{{Service: "order", Address: fmt.Sprint("127.0.0.1:", plain.Cfg.Port)}}
			if got := gateway.State().Uncoloured; !slices.Equal(got, want) {
				t.Errorf("the caller sees %v without a colour, want %v", got, want)
			}
			blue.Stop()
			green.Stop()
			eventually.True(t, "neutral ones serve again", func() bool {
				r := gateway.Call("x.order", "", 20, 2)
				return len(r.Errors) == 0 && callees(r)["order/neutral"] == 20
			})
		})
	}
}

// Interfaces with a group and version work like others. With a wildcard or a list as group or
// version, dubbo-go v3.3.3 finds no instances in Nacos, with or without the SDK.
func TestGroupAndVersion(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 0, "order"))
			w.registrationMode = mode
			exact := dubbotest.Overrides{Group: "a", Version: "1.0"}
			w.startWithSpecialSettings("order", "blue", exact)
			w.startWithSpecialSettings("order", "green", exact)
			gateway := w.startWithSpecialSettings("gateway", "", exact, "x.order")
			w.awaitConverged(1, gateway)
			wantCalls(t, gateway, "x.order", "order/blue")
			for _, s := range []dubbotest.Overrides{{Group: "*", Version: "*"}, {Group: "a,b", Version: "1.0"}, {Group: "*", Version: "1.0"}} {
				for _, plain := range []bool{false, true} {
					cfg := w.config("gateway", "", "x.order")
					cfg.Overrides, cfg.WithoutSDK = s, plain
					r := w.launch(cfg).Call("x.order", "", 1, 1)
					if len(r.Errors) != 1 || !strings.Contains(fmt.Sprint(r.Errors), "No provider available") {
						t.Errorf("group %q version %q, plain %t: %v; dubbo-go finds providers now: the documents say otherwise", s.Group, s.Version, plain, r)
					}
				}
			}
		})
	}
}

// Two applications offer the same interface.
func TestInterfaceOfTwoApplications(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 0, "order", "stock"))
			w.registrationMode = mode
			for _, app := range []string{"order", "stock"} {
				for _, color := range []string{"blue", "green"} {
					cfg := w.config(app, color)
					cfg.Provide, cfg.PollMs = []string{"x.shared"}, 500
					w.launch(cfg)
				}
			}
			cfg := w.config("gateway", "", "x.shared")
			cfg.PollMs = 500 // nacos-sdk-go can lose one of two pushes that arrive at the same time
			gateway := w.launch(cfg)
			w.awaitConverged(1, gateway)
			wantCalls(t, gateway, "x.shared", "order/blue", "stock/blue")

			w.publish(activeChannel("checkout", 2, 1, 0, "order"))
			w.awaitConverged(2, gateway)
			wantCalls(t, gateway, "x.shared", "order/blue")
			if shared := gateway.State().Shared; len(shared) > 0 {
				t.Errorf("shared %v, although only one of the services is in a channel", shared)
			}

			w.publish(activeChannel("checkout", 3, 1, 1, "order"), activeChannel("goods", 1, 1, 1, "stock"))
			w.awaitConverged(3, gateway)
			wantCalls(t, gateway, "x.shared", "order/blue", "order/green", "stock/blue", "stock/green")
			if gateway.Crossings("", "ambiguous") == 0 {
				t.Error("calls that keep to no colour were not counted")
			}
			eventually.True(t, "the report names the services", func() bool {
				return slices.Equal(gateway.State().Shared, []string{"order,stock"})
			})
		})
	}
}

// A simplified registry removes the SDK's keys from a registration. Nothing is then registered, and
// the log contains the reason. With registration by interface the process ends. With registration
// by application only, dubbo-go v3.3.3 continues.
func TestSimplifiedRegistry(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application, dubbotest.All} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t)
			w.registrationMode = mode
			cfg := w.config("order", "blue")
			cfg.Overrides.Simplified = true
			n := dubbotest.Spawn(t, cfg)
			if mode == dubbotest.Application {
				n.AwaitReady()
				eventually.True(t, "Verify says it", func() bool { return strings.Contains(n.Verify(), rpc.ErrSimplified.Error()) })
			} else if n.ExitCode() == 0 {
				t.Error("exit code 0")
			}
			eventually.True(t, "the log names the registry", func() bool {
				return countLogLines(n, rpc.ErrSimplified.Error(), cfg.Registry) == 1
			})
			for _, service := range w.nacosServer.Services("DEFAULT_GROUP") {
				if len(w.nacosServer.Instances("DEFAULT_GROUP", service)) > 0 {
					t.Errorf("%s was registered", service)
				}
			}
		})
	}
}

// Calls to an address that the program configured ignore the colour, do not fail because of it, and
// count as crossings. The log contains one warning per interface.
func TestDirectAddress(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 0, "order", "cart"))
	blue, green := w.startBlueAndGreen("order")
	direct := map[string]string{"x.order": fmt.Sprintf("tri://127.0.0.1:%d;tri://127.0.0.1:%d", blue.Cfg.Port, green.Cfg.Port)}
	for _, caller := range []*dubbotest.Node{
		w.startWithSpecialSettings("gateway", "", dubbotest.Overrides{DirectURLs: direct}, "x.order"),
		w.startWithSpecialSettings("cart", "blue", dubbotest.Overrides{DirectURLs: direct}, "x.order"), // belongs to the channel
	} {
		w.awaitConverged(1, caller)
		wantCalls(t, caller, "x.order", "order/blue", "order/green")
		wantCalls(t, caller, "x.order@failfast", "order/blue", "order/green") // another reference of the interface
		wantWarning(t, caller, "fixed address", "x.order")
		if caller.Crossings("", "direct") == 0 {
			t.Errorf("%s counted no call", caller.Cfg.App)
		}
	}
}

func TestProvidedBySettingKeepsTheColour(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 0, "order"))
	w.registrationMode = dubbotest.Application
	w.startBlueAndGreen("order")
	caller := w.startWithSpecialSettings("gateway", "", dubbotest.Overrides{ProvidedBy: "order"}, "x.order")
	w.awaitConverged(1, caller)
	wantCalls(t, caller, "x.order", "order/blue")
}
