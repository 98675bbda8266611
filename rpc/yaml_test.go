package rpc_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// dubboConfigFile returns a dubbo-go configuration file. registries are lines of YAML, in flow style.
func dubboConfigFile(app string, port int, provide, consume []string, registries ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "dubbo:\n  application: {name: %s}\n  logger: {driver: zap, level: error, format: text, appender: console}\n", app)
	b.WriteString("  registries:\n")
	for i, r := range registries {
		fmt.Fprintf(&b, "    r%d: {%s}\n", i, r)
	}
	if len(provide) > 0 {
		fmt.Fprintf(&b, "  protocols:\n    triple: {name: tri, ip: 127.0.0.1, port: %d}\n  provider:\n    services:\n", port)
		for _, iface := range provide {
			fmt.Fprintf(&b, "      %s: {interface: %s}\n", iface, iface)
		}
	}
	b.WriteString("  consumer:\n    check: false\n    references:\n")
	for _, iface := range consume {
		fmt.Fprintf(&b, "      %s: {interface: %s, check: false}\n", iface, iface)
	}
	return b.String()
}

// configFromFile returns the configuration of a node that starts from a dubbo-go file.
func (w *testRegistry) configFromFile(app, color string, consume []string, registries ...string) dubbotest.Config {
	cfg := w.config(app, color, consume...)
	cfg.Port = freeport.New(w.t)
	cfg.YAML = &dubbotest.YAML{Text: dubboConfigFile(app, cfg.Port, cfg.Provide, consume, registries...)}
	return cfg
}

func nacosRegistryYAML(address, kind string) string {
	return fmt.Sprintf("protocol: nacos, address: '%s', registry-type: %s, use-as-config-center: false, use-as-meta-report: %t",
		address, kind, kind != dubbotest.Interface)
}

// blueDrainedChannel returns a channel in which blue is out.
func blueDrainedChannel(revision int64) *sdk.Channel {
	return channelWithStages(revision, 0, 1, sdk.Out, sdk.Full)
}

// wantRegisteredDisabled fails the test unless the node registered all services, and every write of the node
// was disabled, including the first one.
func wantRegisteredDisabled(t *testing.T, dev *devstack.Server, n *dubbotest.Node, services ...string) {
	t.Helper()
	for _, service := range services {
		eventually.True(t, service+" is registered", func() bool { return len(dev.Instances("DEFAULT_GROUP", service)) > 0 })
		for _, i := range dev.Instances("DEFAULT_GROUP", service) {
			if i.Port == uint64(n.Cfg.Port) && (i.Enable || i.Metadata["bg.color"] != "blue") {
				t.Errorf("%s: enabled %t, metadata %v, want it disabled and blue", service, i.Enable, i.Metadata)
			}
		}
	}
	for _, write := range dev.Writes() {
		for _, i := range write.Instances {
			if i.Port == uint64(n.Cfg.Port) && i.Enable {
				t.Errorf("%s: written as enabled: %+v", write.Service, i)
			}
		}
	}
	// Nacos has the record a moment before the process receives the response to its write.
	eventually.True(t, "Verify finds the registration", func() bool { return n.Verify() == "" })
}

// With dubbo.Load, all registrations pass through the SDK, including the first write, and then
// follow the rules. This holds for every registry-type.
func TestDrainedProcessFromConfigFileRegistersDisabled(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for kind, services := range map[string][]string{
		dubbotest.Interface: {"providers:x.order::"},
		"service":           {"order"},
		dubbotest.All:       {"order", "providers:x.order::"},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, blueDrainedChannel(1))
			n := dubbotest.Start(t, w.configFromFile("order", "blue", nil, nacosRegistryYAML(w.nacosServer.Addr(), kind)))
			wantRegisteredDisabled(t, w.nacosServer, n, services...)
			w.publish(channelWithStages(2, 1, 1, sdk.Full, sdk.Full))
			for _, service := range services {
				eventually.True(t, service+" follows", func() bool {
					list := w.nacosServer.Instances("DEFAULT_GROUP", service)
					return len(list) == 1 && list[0].Enable
				})
			}
		})
	}
}

// The callback of dubbo.Load must not block the stop, and all later callbacks with it.
func TestStopAfterLoadRunsAllCallbacks(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	n := dubbotest.Start(t, w.configFromFile("order", "blue", nil, nacosRegistryYAML(w.nacosServer.Addr(), dubbotest.Interface)))
	dubbotest.AwaitListed(t, n)
	n.Stop()
	if got := strings.Count(n.Log(), dubbotest.ShutdownCallbackLine); got != 1 {
		t.Errorf("the callback has run %d times, want once", got)
	}
}

// Registration with the instance API also passes through the SDK.
func TestDrainedProcessFromInstanceAPIRegistersDisabled(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, blueDrainedChannel(1))
	wantRegisteredDisabled(t, w.nacosServer, w.start("order", "blue"), "providers:x.order::")
}

// Calls keep their colour between services that start from files.
func TestCallsKeepTheirColourWithConfigFiles(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order", "payment"))
	at := nacosRegistryYAML(w.nacosServer.Addr(), dubbotest.Interface)
	var callers []*dubbotest.Node
	for _, color := range []string{"blue", "green"} {
		dubbotest.Spawn(t, w.configFromFile("payment", color, nil, at))
		callers = append(callers, dubbotest.Spawn(t, w.configFromFile("order", color, []string{"x.payment"}, at)))
	}
	gateway := dubbotest.Spawn(t, w.configFromFile("gateway", "", []string{"x.order"}, at))
	w.awaitConverged(1, append(callers, gateway)...)
	eventually.True(t, "both colours answer", func() bool {
		c := repliesByColor(gateway.Call("x.order", "x.payment", 40, 1))
		return c.Blue > 0 && c.Green > 0
	})
	wantSticky(t, gateway.Call("x.order", "x.payment", 200, 4))
}

// The test covers the ways to write an address, with the address for Install in each case.
func TestRegistryAddressFormats(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, c := range []struct {
		name string
		file func(addr string) string // in dubbo-go's file
		told func(addr string) string // for Install; nil: the value that dubboyaml reads
	}{
		{"scheme", func(a string) string { return "nacos://" + a }, nil},
		{"scheme for dubbo-go alone", func(a string) string { return "nacos://" + a }, func(a string) string { return a }},
		{"scheme for Install alone", func(a string) string { return a }, func(a string) string { return "nacos://" + a }},
		{"context path", func(a string) string { return a + "/nacos" }, nil},
		{"scheme and context path", func(a string) string { return "nacos://" + a + "/nacos" }, nil},
		{"query", func(a string) string { return "nacos://" + a + "?group=x" }, nil},
		{"two servers with context paths", func(a string) string { return a + "/nacos," + a + "/nacos" }, nil},
		{"two servers", func(a string) string { return a + "," + a }, nil},
	} {
		for _, useInstall := range []bool{false, true} {
			if c.told != nil && !useInstall {
				continue
			}
			t.Run(fmt.Sprintf("%s, Install %t", c.name, useInstall), func(t *testing.T) {
				t.Parallel()
				w := newTestRegistry(t, blueDrainedChannel(1))
				cfg := w.configFromFile("order", "blue", nil, nacosRegistryYAML(c.file(w.nacosServer.Addr()), dubbotest.Interface))
				if cfg.UseInstall = useInstall; c.told != nil {
					cfg.YAML.InstallAddrs = []string{c.told(w.nacosServer.Addr())}
				}
				n := dubbotest.Start(t, cfg)
				wantRegisteredDisabled(t, w.nacosServer, n, "providers:x.order::")
				w.awaitConverged(1, n)
			})
		}
	}
}

// The SDK controls all of several registries. The rules may be in a third Nacos.
func TestSeveralRegistriesWithRulesInSeparateNacos(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	rules := newTestRegistry(t, blueDrainedChannel(1))
	first, second := devstack.RunT(t), devstack.RunT(t)
	cfg := rules.configFromFile("order", "blue", nil,
		nacosRegistryYAML(first.Addr(), dubbotest.Interface), nacosRegistryYAML("nacos://"+second.Addr(), dubbotest.Interface))
	cfg.Registry, cfg.YAML.RulesAddr = first.Addr(), rules.nacosServer.Addr()
	n := dubbotest.Start(t, cfg)
	for _, dev := range []*devstack.Server{first, second} {
		wantRegisteredDisabled(t, dev, n, "providers:x.order::")
	}
	if got := rules.nacosServer.Services("DEFAULT_GROUP"); len(got) > 0 {
		t.Errorf("the rules' Nacos has services %v, want none", got)
	}
	rules.publish(channelWithStages(2, 1, 1, sdk.Full, sdk.Full))
	for _, dev := range []*devstack.Server{first, second} {
		eventually.True(t, "registered in both", func() bool {
			list := dev.Instances("DEFAULT_GROUP", "providers:x.order::")
			return len(list) == 1 && list[0].Enable
		})
	}
	for _, dev := range []*devstack.Server{first, second} {
		if got := dev.Services(sdk.Group); len(got) > 0 {
			t.Errorf("a registry has reports %v, want them with the rules", got)
		}
	}
}
