package rpc_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/global"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fleet has providers of order and their callers, in one of the variants that must behave alike. The version of
// a provider is its name.
type fleet struct {
	*testRegistry
	isPlain, isInRelease bool
}

// runInAllVariants runs a test without the SDK, between releases and in a release. The test has the same
// expectations in each variant, so plain dubbo-go confirms them. Without the SDK, tags work only by interface.
func runInAllVariants(t *testing.T, test func(*testing.T, fleet)) {
	t.Parallel()
	for name, f := range map[string]fleet{"plain": {isPlain: true}, "between releases": {}, "in a release": {isInRelease: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			channel := activeChannel("checkout", 1, 1, 0, "order")
			if !f.isInRelease {
				channel.State = sdk.Idle
			}
			f.testRegistry = newTestRegistry(t, channel)
			if !f.isPlain {
				f.registrationMode = dubbotest.Application
			}
			test(t, f)
		})
	}
}

func (f fleet) provider(name string, ifaces ...string) dubbotest.Config {
	cfg := f.caller()
	cfg.App = "order"
	cfg.Color = "blue"
	cfg.Version = name
	cfg.Provide = ifaces
	return cfg
}

func (f fleet) caller(ifaces ...string) dubbotest.Config {
	cfg := f.config("gateway", "", ifaces...)
	cfg.WithoutSDK = f.isPlain
	cfg.RulesAddr = f.nacosServer.Addr()
	cfg.Overrides.MetadataAddr = f.nacosServer.Addr()
	return cfg
}

// startProviders blocks until the providers are listed. A release also gets a provider of the other colour, whose
// share is 0.
func (f fleet) startProviders(configs ...dubbotest.Config) (nodes []*dubbotest.Node) {
	if f.isInRelease {
		green := f.provider("green", configs[0].Provide...)
		green.Color = "green"
		configs = append(configs, green)
	}
	for _, cfg := range configs {
		n := f.launch(cfg)
		dubbotest.AwaitListed(f.t, n)
		nodes = append(nodes, n)
	}
	return nodes
}

// noProvider is the result of [providersIn] for a call that fails.
const noProvider = "none"

// providersIn returns the names of the providers that have answered.
func providersIn(r dubbotest.Result) string {
	names := map[string]bool{}
	for reply := range r.Replies {
		provider, _, _ := strings.Cut(reply, "[") // the steps of a plan follow
		names[provider[strings.LastIndex(provider, "/")+1:]] = true
	}
	if len(r.Errors) > 0 {
		names[noProvider] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(names)), " ")
}

// wantProviders checks which providers get calls. A caller receives its list a moment after its start.
func wantProviders(t *testing.T, what string, caller *dubbotest.Node, iface, want string) {
	t.Helper()
	const calls = 60 // enough to reach each provider, also if it warms up and has a quarter of the calls
	check := func() error {
		r := caller.Call(iface, "", calls, 1)
		if got := providersIn(r); got != want {
			return fmt.Errorf("got the providers %q, want %q: %v", got, want, r)
		}
		return nil
	}
	eventually.NoError(t, what, check)
	if err := check(); err != nil {
		t.Errorf("%s: %v", what, err)
	}
}

func TestRoutersBehaveAsWithoutTheSDK(t *testing.T) {
	tier.Processes(t)
	runInAllVariants(t, func(t *testing.T, f fleet) {
		portOfA := freeport.New(t)
		rules := []struct {
			iface, condition string
			isForced         bool
			want, wantForTag string
		}{
			{"x.all", "", false, "a b", "gray"},
			{"x.only", fmt.Sprint("=> port = ", portOfA), true, "a", noProvider},
			{"x.except", fmt.Sprint("=> port != ", portOfA), true, "b", "gray"},
			{"x.preferred", fmt.Sprint("=> port = ", portOfA), false, "a", "gray"},
			{"x.absent", "=> port = 1", false, "a b", "gray"},
			{"x.forced", "=> port = 1", true, noProvider, noProvider},
			{"x.method", "method = Other => port = 1", true, "a b", "gray"},
		}
		var ifaces []string
		routers := map[string]*global.RouterConfig{}
		for _, r := range rules {
			ifaces = append(ifaces, r.iface)
			if r.condition != "" {
				routers[r.iface] = &global.RouterConfig{Scope: "service", Key: r.iface, Force: &r.isForced, Conditions: []string{r.condition}}
			}
		}
		a := f.provider("a", ifaces...)
		a.Port = portOfA
		gray := f.provider("gray", ifaces...)
		gray.Overrides.Tag = "gray"
		if f.isPlain { // an interface does not inherit the tag of its application
			gray.Overrides.Params = map[string]string{"dubbo.tag": "gray"}
		}
		f.startProviders(a, f.provider("b", ifaces...), gray)
		cfg := f.caller(ifaces...)
		cfg.Overrides.Routers = routers
		untagged := f.launch(cfg)
		cfg.Overrides.CallTag = "gray"
		tagged := f.launch(cfg)
		for _, r := range rules {
			wantProviders(t, r.iface, untagged, r.iface, r.want)
			wantProviders(t, r.iface+" with a tag", tagged, r.iface, r.wantForTag)
		}
	})
}

func TestRegistriesBehaveAsWithoutTheSDK(t *testing.T) {
	tier.Processes(t)
	runInAllVariants(t, func(t *testing.T, f fleet) {
		second := devstack.RunT(t).Addr()
		b := f.provider("b", "x.both", "x.second")
		b.Registry = second
		a := f.startProviders(f.provider("a", "x.both"), b)[0]
		cfg := f.caller("x.both", "x.second")
		cfg.ExtraRegistries = []string{second}
		even := f.launch(cfg)
		cfg.Overrides.PreferredRegistry = second
		prefersSecond := f.launch(cfg)
		wantProviders(t, "two equal registries", even, "x.both", "a b")
		wantProviders(t, "an interface in one registry", even, "x.second", "b")
		wantProviders(t, "a preferred registry", prefersSecond, "x.both", "b")
		a.Kill()
		wantProviders(t, "a registry loses its provider", even, "x.both", "b")
	})
}

// At SIGTERM, a provider leaves the registry, answers its in-flight calls and streams, and exits with 0.
func TestStopBehavesAsWithoutTheSDK(t *testing.T) {
	tier.Processes(t)
	runInAllVariants(t, func(t *testing.T, f fleet) {
		const calls = 60 // of each kind, so that both providers get some
		ifaces := []string{protobufIface, dubboIface}
		stopping := f.provider("a", ifaces...)
		stopping.Overrides.StopWait = eventually.Limit
		providers := f.startProviders(stopping, f.provider("b", ifaces...))
		a, b := providers[0], providers[1]
		cfg := f.caller(ifaces...)
		cfg.Cluster = "failfast"
		cfg.TimeoutMs = int(eventually.Limit.Milliseconds())
		caller := f.launch(cfg)
		inFlight := map[string]chan dubbotest.Result{}
		for _, iface := range ifaces {
			wantProviders(t, "before the stop", caller, iface, "a b")
			if iface == dubboIface { // an intended difference: without the SDK, such calls lose their replies
				continue
			}
			result := make(chan dubbotest.Result, 1)
			inFlight[iface] = result
			go func() { result <- caller.Call(iface, "@gate", calls, calls) }()
		}
		caller.OpenStreams(protobufIface, "", calls)
		eventually.True(t, "the calls are at the gate", func() bool { return a.CountCallsAtGate()+b.CountCallsAtGate() == calls*len(inFlight) })

		a.Signal(syscall.SIGTERM)
		for _, iface := range ifaces {
			wantProviders(t, "during the stop", caller, iface, "b")
		}
		a.OpenGate()
		b.OpenGate()
		for iface, result := range inFlight {
			if got := eventually.Received(t, "the calls end", result); providersIn(got) != "a b" {
				t.Errorf("%s: the in-flight calls got %v, want replies of a and b", iface, got)
			}
		}
		if got := caller.SendOnStreams(""); providersIn(got) != "a b" {
			t.Errorf("the open streams got %v, want replies of a and b", got)
		}
		caller.CloseStreams()
		if code := a.ExitCode(); code != 0 {
			t.Errorf("got exit code %d, want 0: %s", code, a.Log())
		}
	})
}
