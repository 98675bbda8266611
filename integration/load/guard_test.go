package load_test

import (
	"context"
	"net/http"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const guardedService = "load-guarded"

// registerPlainInstance registers an instance with a client that does not follow the rules, like a
// Java provider.
func (f *processGroup) registerPlainInstance(ip string, metadata map[string]string) (deregister func(), register func()) {
	f.t.Helper()
	c, err := f.openNamingClient(f.nacosClientConfig())
	if err != nil {
		f.t.Fatal(err)
	}
	register = func() {
		f.t.Helper()
		if ok, err := c.RegisterInstance(vo.RegisterInstanceParam{
			ServiceName: guardedService, Ip: ip, Port: 20880, Weight: 2.5, Enable: true, Healthy: true, Ephemeral: true, Metadata: metadata,
		}); !ok || err != nil {
			f.t.Fatalf("register %s: %t, %v", ip, ok, err)
		}
	}
	register()
	return func() {
		f.t.Helper()
		if ok, err := c.DeregisterInstance(vo.DeregisterInstanceParam{ServiceName: guardedService, Ip: ip, Port: 20880, Ephemeral: true}); !ok || err != nil {
			f.t.Fatalf("deregister %s: %t, %v", ip, ok, err)
		}
	}, register
}

// registerBatch registers two blue ports in one request, in another cluster than DEFAULT. The returned
// function registers them again with another weight.
func (f *processGroup) registerBatch(ip string) (register func(weight float64)) {
	f.t.Helper()
	c, err := f.openNamingClient(f.nacosClientConfig())
	if err != nil {
		f.t.Fatal(err)
	}
	register = func(weight float64) {
		f.t.Helper()
		p := vo.BatchRegisterInstanceParam{ServiceName: guardedService}
		for _, port := range []uint64{20880, 20881} {
			p.Instances = append(p.Instances, vo.RegisterInstanceParam{
				Ip: ip, Port: port, ClusterName: "east", Weight: weight, Enable: true, Healthy: true, Ephemeral: true,
				Metadata: map[string]string{"side": "blue", "weight": "0"},
			})
		}
		if ok, err := c.BatchRegisterInstance(p); !ok || err != nil {
			f.t.Fatalf("register %s: %t, %v", ip, ok, err)
		}
	}
	register(2.5)
	return register
}

// visibleIPs returns the addresses that a caller receives.
func (f *processGroup) visibleIPs(watch func() ([]model.Instance, error)) (ips []string) {
	list, err := watch()
	if err != nil {
		return nil
	}
	for _, i := range list {
		ips = append(ips, i.Ip)
	}
	slices.Sort(ips)
	return ips
}

// TestGuardedServiceFollowsRules drains one colour of a service without the SDK. Then it checks that a
// release of the service removes all changes of the guards. Blue includes a batch registration in a
// second cluster.
func TestGuardedServiceFollowsRules(t *testing.T) {
	t.Parallel()
	f := &processGroup{t: t, server: nacos.Shared(t)}
	deregister, register := f.registerPlainInstance("10.0.0.1", map[string]string{"side": "blue", "weight": "0"})
	f.registerPlainInstance("10.0.0.2", map[string]string{"side": "green", "weight": "0"})
	registerBatch := f.registerBatch("10.0.0.3")
	caller, err := naming.Open(f.nacosClientConfig())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(caller.Close)
	watch := func() ([]model.Instance, error) { return caller.Instances("", guardedService) }
	sees := func(what string, ips ...string) {
		t.Helper()
		eventually.True(f.t, what, func() bool { return slices.Equal(f.visibleIPs(watch), ips) })
	}
	sees("all are there", "10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.3")
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	f.rules = source
	api, err := guard.NewAdmin(guard.AdminConfig{Addresses: []string{f.server.Addr()}, Username: login.User, Password: login.Password, Client: &http.Client{Timeout: eventually.Limit}})
	if err != nil {
		t.Fatal(err)
	}
	f.publishStage(sdk.Full, 1)
	guards := f.startGuards(api)
	eventually.True(f.t, "all are coloured and weighted", func() bool {
		list, _ := watch()
		return len(list) == 4 && !slices.ContainsFunc(list, func(i model.Instance) bool {
			return i.Weight != 100 || i.Metadata["weight"] != "100" || i.Metadata[registry.KeyColor] != i.Metadata["side"]
		})
	})
	f.publishStage(sdk.Out, 0)
	sees("blue is drained", "10.0.0.2")
	deregister()
	register()
	eventually.True(f.t, "an instance that returns within a minute is born drained", func() bool {
		list, err := api.List(t.Context(), "", guardedService)
		return err == nil && len(list) == 4 && !slices.ContainsFunc(list, func(i guard.Instance) bool { return i.IP == "10.0.0.1" && i.Enabled })
	})
	for i, g := range guards {
		if got, want := g.Writes(), []int64{7, 1}[i]; got > 2*want { // the guard repeats an edit once if the server is slow
			t.Errorf("%s: %d edits, want about %d", sdk.Colors[i], got, want)
		}
		if err := g.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
	}
	f.releaseGuardedInstances(api)
	eventually.True(f.t, "handed back", func() bool {
		list, _ := watch()
		return len(list) == 4 && !slices.ContainsFunc(list, func(i model.Instance) bool {
			_, ours := i.Metadata[guard.KeyGuard]
			return ours || i.Weight != 2.5 || i.Metadata["weight"] != "0" || i.Metadata[registry.KeyColor] != ""
		})
	})
	if soak.On() {
		eventually.True(t, "the provider's own weight applies again", func() bool {
			registerBatch(7)
			list, _ := watch()
			return len(list) == 4 && !slices.ContainsFunc(list, func(i model.Instance) bool { return i.ClusterName == "east" && i.Weight != 7 })
		})
	}
}

// releaseGuardedInstances restores the instances. The long form uses the command, which also waits
// until Nacos has forgotten the edits.
func (f *processGroup) releaseGuardedInstances(api *guard.Admin) {
	t := f.t
	t.Helper()
	if soak.On() {
		exe, err := bluegreenCommand.Path()
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), exe, "registry", "guard", guardedService, "--release", "--wait", "70s", "--nacos", f.server.Addr())
		cmd.Env = login.Environ()
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	list, err := api.List(t.Context(), "", guardedService)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range guard.Release(list) {
		if err := api.Edit(t.Context(), "", guardedService, e); err != nil {
			t.Fatal(err)
		}
	}
}

// startGuards starts one guard for each colour.
func (f *processGroup) startGuards(api *guard.Admin) (guards []*guard.Guard) {
	f.t.Helper()
	for _, color := range sdk.Colors {
		c := sdktest.NewClient(f.t, sdk.Identity{Service: guardedService, Color: color}, f.rules)
		g := guard.Start(c, api, guard.Config{
			Poll: 200 * time.Millisecond, Jitter: func(time.Duration) time.Duration { return 0 },
			ColorOf: func(i guard.Instance) sdk.Color {
				color, _ := sdk.ParseColor(i.Metadata["side"])
				return color
			},
		})
		f.t.Cleanup(func() { _ = c.Shutdown(context.Background()) })
		guards = append(guards, g)
	}
	return guards
}

// publishStage publishes the stage and the share of blue.
func (f *processGroup) publishStage(blue sdk.Stage, share int) {
	f.t.Helper()
	f.publishChannel(&sdk.Channel{
		Name: "guarded", Services: []string{guardedService}, Share: sdk.PerColor[int]{Blue: share, Green: 1},
		Stage: sdk.PerColor[sdk.Stage]{Blue: blue, Green: sdk.Full},
	}, 0)
}
