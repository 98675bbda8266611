package rpc

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/cluster/router"
	"dubbo.apache.org/dubbo-go/v3/cluster/router/chain"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// noRouter replaces a router factory, because dubbo-go cannot remove one.
type noRouter struct{}

func (noRouter) NewPriorityRouter(*common.URL) (router.PriorityRouter, error) {
	return nil, errors.ErrUnsupported
}

// newRuleChain returns dubbo-go's router chain with a condition rule and instances. The format of an
// instance is "colour/zone/tag".
func newRuleChain(t *testing.T, p *callPath, condition string, isForced bool, instances string) (*chain.RouterChain, *common.URL) {
	t.Helper()
	before := extension.GetRouterFactories()
	defer func() {
		extension.SetRouterFactory(extensionName, func() router.PriorityRouterFactory { return noRouter{} })
		for name, factory := range before {
			extension.SetRouterFactory(name, factory)
		}
	}()
	f := newRouterFactory(p.tracer)
	extension.SetRouterFactory(extensionName, func() router.PriorityRouterFactory { return f })
	f.wrapRouterFactories()
	service := common.WithParamsValue(constant.InterfaceKey, "shop.Order")
	directory := common.NewURLWithOptions()
	directory.SubURL = common.NewURLWithOptions(service, common.WithParamsValue(constant.ApplicationKey, "gateway"))
	if condition != "" {
		directory.SetAttribute(constant.RoutersConfigKey, []*global.RouterConfig{{Scope: "service", Key: "shop.Order", Force: &isForced, Conditions: []string{condition}}})
	}
	c, err := chain.NewRouterChain(directory)
	if err != nil {
		t.Fatal(err)
	}
	var list []base.Invoker
	for name := range strings.FieldsSeq(instances) {
		parts := strings.Split(name+"/", "/")
		list = append(list, &instance{url: common.NewURLWithOptions(service, common.WithParamsValue("name", name),
			common.WithParamsValue(registry.KeyService, "order"), common.WithParamsValue(registry.KeyColor, parts[0]),
			common.WithParamsValue("zone", parts[1]), common.WithParamsValue(constant.Tagkey, parts[2]))})
	}
	c.SetInvokers(list)
	return c, directory.SubURL
}

// Each request is green.
func TestColourIsSelectedBeforeDubboRoutingRules(t *testing.T) {
	const ownZone = "=> zone = a"
	for _, tt := range []struct {
		name, condition string
		isForced        bool
		tag             string
		whenEmpty       sdk.WhenEmpty
		instances, want string
	}{
		{"a preference within the colour", ownZone, false, "", sdk.UseOther, "blue/a green/a green/b", "green/a"},
		{"a preference for the other colour", ownZone, false, "", sdk.UseOther, "blue/a green/b green/c", "green/b green/c"},
		{"a forced rule within the colour", ownZone, true, "", sdk.UseOther, "blue/a green/a green/b", "green/a"},
		{"a forced rule excludes the colour", ownZone, true, "", sdk.UseOther, "blue/a blue/b green/b", "blue/a"},
		{"and the channel refuses that", ownZone, true, "", sdk.Fail, "blue/a green/b", ""},
		{"a forced rule excludes all", ownZone, true, "", sdk.UseOther, "blue/b green/b", ""},
		{"a tag within the colour", "", false, "x", sdk.UseOther, "blue/a/x green/a/x green/a", "green/a/x"},
		{"a tag of the other colour", "", false, "x", sdk.UseOther, "blue/a/x green/a", "green/a"},
		{"all of the colour have a tag", "", false, "", sdk.UseOther, "blue/a green/a/x", "blue/a"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := newCallPath(t, sdk.Identity{Service: "gateway"}, checkoutChannel(tt.whenEmpty))
			eventually.True(t, "the process has converged", func() bool { return p.tracer.Client().HasConverged("checkout") })
			c, consumer := newRuleChain(t, p, tt.condition, tt.isForced, tt.instances)
			var got []string
			p.cluster.onInvoke = func(_ context.Context, inv base.Invocation) result.Result {
				for _, x := range c.Route(consumer, inv) {
					got = append(got, x.GetURL().GetParam("name", ""))
				}
				return &result.RPCResult{}
			}
			inv := newInvocation()
			inv.SetAttachment(tracing.Key, "#1~checkout:g:7")
			if tt.tag != "" {
				inv.SetAttachment(constant.Tagkey, tt.tag)
			}
			p.interceptor.Invoke(t.Context(), p.cluster, inv)
			if !slices.Equal(got, strings.Fields(tt.want)) {
				t.Errorf("got instances %v, want %s", got, tt.want)
			}
		})
	}
}
