package rpc

import (
	"slices"
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/cluster/cluster"
	clusterdirectory "dubbo.apache.org/dubbo-go/v3/cluster/directory"
	"dubbo.apache.org/dubbo-go/v3/cluster/router"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// countingDirectory is a directory that counts the calls of dubbo-go's chain.
type countingDirectory struct {
	clusterdirectory.Directory
	listCalls int
}

func (c *countingDirectory) List(base.Invocation) []base.Invoker { c.listCalls++; return nil }

// lastInstanceRouter is a router that selects only the last instance.
type lastInstanceRouter struct{ router.PriorityRouter }

func (lastInstanceRouter) Route(list []base.Invoker, _ *common.URL, _ base.Invocation) []base.Invoker {
	return list[len(list)-1:]
}

func TestShortcutIsUsedOnlyIfRouterChainHasNoEffect(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(p *callPath, consumer *common.URL, inv base.Invocation, s *shortcutDirectory)
		chain  bool
		want   int // instances
	}{
		{"nobody uses tags", func(*callPath, *common.URL, base.Invocation, *shortcutDirectory) {}, false, 4},
		{"a request with a tag", func(_ *callPath, _ *common.URL, inv base.Invocation, _ *shortcutDirectory) {
			inv.SetAttachment(constant.Tagkey, "x")
		}, true, 0},
		{"a caller with a tag", func(_ *callPath, u *common.URL, _ base.Invocation, _ *shortcutDirectory) {
			u.SetParam(constant.Tagkey, "x")
		}, true, 0},
		{"an instance with a tag", func(p *callPath, _ *common.URL, _ base.Invocation, _ *shortcutDirectory) {
			p.instances[2].GetURL().SetParam(constant.Tagkey, "x")
		}, true, 0},
		{"an instance of another interface", func(p *callPath, _ *common.URL, _ base.Invocation, _ *shortcutDirectory) {
			p.instances[2].GetURL().SetParam(constant.InterfaceKey, "shop.Other")
		}, true, 0},
		{"a rule about tags", func(p *callPath, _ *common.URL, _ base.Invocation, _ *shortcutDirectory) {
			(&tagListener{p.router.hasTagRule.Load()}).Process(nil)
		}, true, 0},
		{"another router's rule", func(_ *callPath, _ *common.URL, _ base.Invocation, s *shortcutDirectory) {
			s.otherRouters = []router.PriorityRouter{lastInstanceRouter{}}
		}, false, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, consumer, inv, dir := newCallPath(t, sdk.Identity{Service: "gateway"}), common.NewURLWithOptions(), newInvocation(), &countingDirectory{}
			s := &shortcutDirectory{Directory: dir, colorRouter: p.router}
			c.change(p, consumer, inv, s)
			p.router.updateShortcutList()
			s.List(newInvocation()) // dubbo-go provides the consumer's URL in the first call
			if dir.listCalls != 1 {
				t.Fatal("the chain was not asked before the consumer's URL was known")
			}
			p.router.Route(p.instances, consumer, newInvocation())
			got := s.List(inv)
			if asked := dir.listCalls == 2; asked != c.chain || len(got) != c.want {
				t.Errorf("dubbo-go's chain asked: %t, want %t; %d instances, want %d", asked, c.chain, len(got), c.want)
			}
		})
	}
}

func TestShortcutFollowsTheList(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	s := &shortcutDirectory{Directory: &countingDirectory{}, colorRouter: p.router}
	p.router.Route(p.instances, common.NewURLWithOptions(), newInvocation())
	p.router.Notify(p.instances[:1])
	if got := s.List(newInvocation()); !slices.Equal(got, p.instances[:1]) {
		t.Errorf("%d instances after a change, want 1", len(got))
	}
}

func TestShortcutNeedsAllRouters(t *testing.T) {
	made := func(f *routerFactory, but string) *common.URL {
		url := common.NewURLWithOptions(common.WithParamsValue(constant.ApplicationKey, "gateway"))
		url.SubURL = common.NewURLWithOptions(common.WithParamsValue(constant.ApplicationKey, "gateway"))
		for name, factory := range extension.GetRouterFactories() {
			if name != but && name != extensionName {
				_, _ = (&recordingRouterFactory{factory(), name, f}).NewPriorityRouter(url)
			}
		}
		if _, err := f.NewPriorityRouter(url); err != nil {
			t.Fatal(err)
		}
		return url
	}
	f := newCallPath(t, sdk.Identity{Service: "gateway"}).router.factory
	url := made(f, "")
	own, other, ok := f.takeChain(url)
	if !ok || own != f.routerByURL[url] || len(other) == 0 {
		t.Errorf("with all routers known: %v, %d others, %t", own, len(other), ok)
	}
	if !slices.IsSortedFunc(other, func(a, b router.PriorityRouter) int { return int(a.Priority() - b.Priority()) }) {
		t.Error("the routers are not in the chain's order")
	}
	if _, _, ok := f.takeChain(made(f, constant.ConditionAppRouterFactoryKey)); ok {
		t.Error("a shortcut past a router that is not known")
	}
	url = made(f, "")
	url.SetAttribute(constant.RoutersConfigKey, []*global.RouterConfig{{}})
	if _, _, ok := f.takeChain(url); ok {
		t.Error("a shortcut past the program's own rules")
	}
}

func TestVariableTurnsShortcutOff(t *testing.T) {
	for _, name := range clusterNames {
		if c, err := extension.GetCluster(name); err == nil {
			defer extension.SetCluster(name, func() cluster.Cluster { return c })
		}
	}
	f := newCallPath(t, sdk.Identity{Service: "gateway"}).router.factory
	for _, tt := range []struct {
		text string
		want bool
	}{{"false", false}, {"", true}} {
		t.Setenv(EnvShortcut, tt.text)
		isEnabled, err := isShortcutEnabled()
		if err != nil {
			t.Fatal(err)
		}
		f.installShortcut(isEnabled)
		c, err := extension.GetCluster(constant.ClusterKeyFailover)
		if _, got := c.(*shortcutCluster); err != nil || got != tt.want {
			t.Errorf("%q: got shortcut=%t, %v; want %t", tt.text, got, err, tt.want)
		}
	}
	t.Setenv(EnvShortcut, "maybe")
	if _, err := Install(f.tracer, []Registry{{}}); err == nil || !strings.Contains(err.Error(), EnvShortcut) {
		t.Errorf("invalid value: got %v, want an error that names the variable", err)
	}
}
