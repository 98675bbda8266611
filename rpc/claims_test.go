package rpc_test

import (
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestServerWithoutItsPortIsNotRegistered(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	cfg := w.configFromFile("order", "blue", nil)
	cfg.Port = other.Addr().(*net.TCPAddr).Port
	cfg.YAML.Text = dubboConfigFile("order", cfg.Port, cfg.Provide, nil, nacosRegistryYAML(w.nacosServer.Addr(), dubbotest.Interface))
	n := w.launch(cfg)
	eventually.True(t, "the error is the blocker", func() bool {
		report := n.State()
		c, _ := report.Of("checkout")
		return slices.ContainsFunc(message.Strings(c.Blind), func(text string) bool { return strings.Contains(text, "address already in use") })
	})
	if services := w.nacosServer.Services("DEFAULT_GROUP"); len(services) > 0 {
		t.Errorf("got the records %q, want none", services)
	}
}

// Services without an application name all register as dubbo.io.
func TestFilesWithoutAnApplicationName(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
			w.registrationMode = mode
			start := func(app, color string, consume ...string) *dubbotest.Node {
				cfg := w.configFromFile(app, color, consume, nacosRegistryYAML(w.nacosServer.Addr(), mode))
				cfg.YAML.Text = strings.Replace(cfg.YAML.Text, "  application: {name: "+app+"}\n", "", 1)
				return w.launch(cfg)
			}
			blue, green, _ := start("order", "blue"), start("order", "green"), start("stock", "blue")
			gateway := start("gateway", "", "x.order")
			w.awaitConverged(1, blue, green, gateway)
			eventually.True(t, "both colours answer", func() bool {
				c := repliesByColor(gateway.Call("x.order", "", 20, 2))
				return c.Blue > 0 && c.Green > 0
			})
			w.publish(blueDrainedChannel(2))
			w.awaitConverged(2, blue, green, gateway)
			if got := repliesByColor(gateway.Call("x.order", "", 40, 2)); got.Blue != 0 || got.Green != 40 {
				t.Errorf("got %+v, want 40 replies from green", got)
			}
		})
	}
}

// dubbo-go visits the registries in the order of a map. The rules are in the one whose name comes last.
func TestProcessesWithTwoRegistriesFindTheirRules(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, blueDrainedChannel(1))
	registry := nacosRegistryYAML(w.nacosServer.Addr(), dubbotest.Interface)
	w.awaitConverged(1, w.start("order", "green"))
	for _, consume := range [][]string{nil, nil, nil, {"x.stock"}} {
		cfg := w.configFromFile("order", "blue", consume, registry+", namespace: base", registry)
		n := w.launch(cfg)
		w.awaitConverged(1, n)
		report := n.State()
		if choices, _ := sdk.ReadSections[inventory.RulesChoice](&report, inventory.RulesChoiceSection); len(choices) != 1 || !strings.Contains(n.Log(), "BLUE_GREEN_NACOS_NAMESPACE=public") {
			t.Errorf("got the choices %v and the log\n%s\nwant one choice, and the variable", choices, n.Log())
		}
		unresolved, _ := sdk.ReadSections[[]inventory.Reference](&report, inventory.UnresolvedSection)
		if got := slices.Concat(unresolved...); len(got) != len(consume) {
			t.Errorf("got the unresolved references %v, want %q", got, consume)
		}
	}
	for _, write := range w.nacosServer.Writes() {
		for _, i := range write.Instances {
			if i.Enable && i.Metadata["bg.color"] == "blue" {
				t.Errorf("%s: a drained process was enabled: %+v", write.Service, i)
			}
		}
	}
}
