package rpc

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// In application mode, dubbo-go omits an instance whose metadata it could not fetch. A caller that
// knows no other interface of this colour cannot distinguish this from an instance that does not
// offer the interface.
func TestMissingColorBlocksConvergenceInApplicationMode(t *testing.T) {
	const byInterface, byApplication = constant.RegistryProtocol, constant.ServiceRegistryProtocol
	for _, c := range []struct {
		name       string
		registries []string // of the reference; several registries share one list
		want       string
	}{
		{"by interface", []string{byInterface}, "[]"},
		{"by application", []string{byApplication}, "[order/green]"},
		{"both", []string{byInterface, byApplication}, "[order/green]"},
		{"both, the other way round", []string{byApplication, byInterface}, "[order/green]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ch := checkoutChannel(sdk.UseOther)
				p := newCallPath(t, sdk.Identity{Service: "shop"}, ch)
				f := newRouterFactory(p.tracer)
				top := &colorRouter{url: common.NewURLWithOptions(), factory: f, classify: p.router.classify}
				for _, protocol := range c.registries {
					url := common.NewURLWithOptions(common.WithProtocol(protocol))
					url.SubURL = common.NewURLWithOptions(common.WithInterface("x.new"))
					if _, err := f.NewPriorityRouter(url); err != nil {
						t.Fatal(err)
					}
					f.routerByURL[url].parent.Store(top)
				}
				top.instanceList.Set([]base.Invoker{p.instances[0]}, top.classify) // only blue
				blind := func() string {
					return fmt.Sprint(f.blockers(ch, func(string, string, time.Time) bool { return true }))
				}
				if got := blind(); got != "[order/green]" {
					t.Errorf("blind to %s at once", got)
				}
				time.Sleep(time.Minute)
				if got := blind(); got != c.want {
					t.Errorf("blind to %s in the end, want %s", got, c.want)
				}
			})
		})
	}
}

func TestCallerWaitsForTheFirstProviderOfANewInterface(t *testing.T) {
	ch := checkoutChannel(sdk.UseOther)
	ch.Lacks = &sdk.PerColor[sdk.Lack]{Green: sdk.Lack{Interfaces: []string{"x.new"}, Providers: map[string]string{"x.new": "order"}}}
	p := newCallPath(t, sdk.Identity{Service: "shop"}, ch)
	f := newRouterFactory(p.tracer)
	url := common.NewURLWithOptions(common.WithProtocol(constant.ServiceRegistryProtocol))
	url.SubURL = common.NewURLWithOptions(common.WithInterface("x.new"))
	if _, err := f.NewPriorityRouter(url); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(f.blockers(ch, nil)); got != "[order/blue]" {
		t.Errorf("without a list: got blind to %s, want order/blue", got)
	}
	f.routerByURL[url].instanceList.Set([]base.Invoker{p.instances[0]}, p.router.classify) // only blue
	if got := f.blockers(ch, nil); len(got) > 0 {
		t.Errorf("with a provider: got blind to %v, want to nothing", got)
	}
}
