package rpc_test

import (
	"log/slog"
	"strconv"
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// bypassIn returns the cause that lint would show, or "".
func bypassIn(report sdk.Report) string {
	causes, _ := sdk.ReadSections[string](&report, inventory.BypassSection)
	return strings.Join(causes, " ")
}

// dubbo-go uses a registry that Install has not got, in place of another one or next to it.
func TestRegistryThatInstallLacksIsReported(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for name, c := range map[string]struct {
		kind        string
		hasOwnedToo bool
	}{
		"by interface":   {dubbotest.Interface, false},
		"by application": {"service", false},
		"one of two":     {dubbotest.Interface, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
			used := w.nacosServer.Addr()
			given, registries := strings.Replace(used, "127.0.0.1", "localhost", 1), []string{nacosRegistryYAML(used, c.kind)}
			if c.hasOwnedToo {
				given = devstack.RunT(t).Addr()
				registries = append(registries, nacosRegistryYAML(given, c.kind))
			}
			order, gateway := w.configFromFile("order", "blue", nil, registries...), w.configFromFile("gateway", "", []string{"x.order"}, registries...)
			order.YAML.InstallAddrs, gateway.YAML.InstallAddrs = []string{given}, []string{given}
			n := dubbotest.Start(t, order)
			eventually.True(t, "the report has the cause", func() bool { return bypassIn(n.State()) != "" })
			for place, got := range map[string]string{"Verify": n.Verify(), "the log": n.Log(), "the report": bypassIn(n.State())} {
				for _, want := range []string{rpc.ErrNotOwned.Error(), "dubbo-go uses " + strconv.Quote(used), "Install got " + strconv.Quote(given)} {
					if !strings.Contains(got, want) {
						t.Errorf("%s has %q, want %q", place, got, want)
					}
				}
			}
			eventually.True(t, "the process blocks a release", func() bool {
				return strings.Contains(strings.Join(message.Strings(n.State().Channels[0].Blind), " "), "registry: not owned")
			})
			caller := dubbotest.Start(t, gateway)
			wantWarning(t, caller, "reads its providers past the SDK", "Install got")
			if got := bypassIn(caller.State()); got != "" {
				t.Errorf("a caller registers nothing, but reports %q", got)
			}
		})
	}
}

// The SDK controls the registry, but dubbo-go does not get as far as the registration.
func TestMissingRegistrationIsNotCalledABypass(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	w.registrationMode = dubbotest.Application
	w.nacosServer.Refuse(true)
	defer w.nacosServer.Refuse(false)
	n := dubbotest.Start(t, w.config("order", "blue"))
	awaitPendingMetadata(t, n)
	if got, want := n.Verify(), "no registration has reached the SDK"; !strings.Contains(got, want) || bypassIn(n.State()) != "" {
		t.Errorf("got %q and the bypass %q, want %q and no bypass", got, bypassIn(n.State()), want)
	}
	w.nacosServer.Refuse(false)
	eventually.True(t, "Verify finds the registration", func() bool { return n.Verify() == "" })
	if got := bypassIn(n.State()); got != "" {
		t.Errorf("got the bypass %q after the outage, want none", got)
	}
}

// servePalette starts a server with a registry, and waits until Nacos lists it.
func servePalette(t *testing.T, nacos *devstack.Server, by registry.Option, record string) {
	t.Helper()
	provider := must(newInstance("order", freePort(), withRegistry(nacos, by)).NewServer())
	if err := provider.RegisterService(&Palette{}, server.WithInterface("shop.Palette"), server.WithSerialization(constant.Hessian2Serialization)); err != nil {
		t.Fatal(err)
	}
	go func() { _ = provider.Serve() }() // it ends with the process
	eventually.True(t, "the provider is registered", func() bool { return len(nacos.Instances("DEFAULT_GROUP", record)) > 0 })
}

func wantBypass(t *testing.T, app *bluegreen.App, lines logLines, cause string) {
	t.Helper()
	if line := eventually.Received(t, "an error in the log", lines); !strings.Contains(line, cause) {
		t.Errorf("the log has %q, want %q", line, cause)
	}
	eventually.True(t, "the report has the cause", func() bool { return strings.Contains(bypassIn(app.Client().State()), cause) })
}

func startLoggingApp(t *testing.T) (*bluegreen.App, logLines) {
	t.Helper()
	lines := make(logLines, 100)
	logger := slog.New(slog.NewTextHandler(lines, &slog.HandlerOptions{Level: slog.LevelError}))
	return startApp(t, "order", bluegreen.WithClient(sdk.WithLogger(logger))), lines
}

func TestServerFromBeforeStartIsReported(t *testing.T) {
	tier.Processes(t)
	if !isInOwnProcess(t) {
		return
	}
	servePalette(t, devstack.RunT(t), registry.WithRegisterInterface(), "providers:shop.Palette::")
	app, lines := startLoggingApp(t)
	wantBypass(t, app, lines, "before bluegreen.Start")
}

// The registry imitates a version of dubbo-go that looks for its naming client under another name.
func TestDubboThatIgnoresTheConnectionIsReported(t *testing.T) {
	tier.Processes(t)
	if !isInOwnProcess(t) {
		return
	}
	nacos := devstack.RunT(t)
	url := must(common.NewURL("nacos://" + nacos.Addr() + "/nacos?" + constant.ClientNameKey + "=other"))
	own := must(extension.GetRegistry(constant.NacosKey, url))
	extension.SetRegistry(constant.NacosKey, func(url *common.URL) (registry.Registry, error) { return registryAt{own, url}, nil })
	app, lines := startLoggingApp(t)
	servePalette(t, nacos, registry.WithRegisterInterface(), "providers:shop.Palette::")
	wantBypass(t, app, lines, "this version of dubbo-go has not taken the SDK")
}

type registryAt struct {
	registry.Registry
	url *common.URL
}

func (r registryAt) GetURL() *common.URL { return r.url }

// The provider's registrations pass through the SDK, although an earlier client has created the registry.
func TestClientFromBeforeStartIsNoBypass(t *testing.T) {
	tier.Processes(t)
	if !isInOwnProcess(t) {
		return
	}
	w := newTestRegistry(t)
	w.start("user", "")
	dial(newInstance("order", freePort(), withRegistry(w.nacosServer, registry.WithRegisterInterface())), "x.user")
	app := startApp(t, "order")
	servePalette(t, w.nacosServer, registry.WithRegisterInterface(), "providers:shop.Palette::")
	eventually.NoError(t, "Verify finds the registration", extension.GetConfigPostProcessor("bluegreen").(*rpc.Installed).Verify)
	if got := bypassIn(app.Client().State()); got != "" {
		t.Errorf("got the bypass %q, want none", got)
	}
}
