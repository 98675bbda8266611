package rpc

import (
	"context"
	"slices"
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// newMultiRegistryRouter returns the router above several registries, and their clusters with names. The
// format of a registry is "name: colour@lane colour@lane".
func newMultiRegistryRouter(p *callPath, registries ...string) (top *colorRouter, all []base.Invoker, name map[base.Invoker]string) {
	name = map[base.Invoker]string{}
	cs := &clusterList{}
	for _, text := range registries {
		called, instances, _ := strings.Cut(text, ":")
		below := &colorRouter{url: common.NewURLWithOptions(), factory: p.router.factory, classify: p.router.classify}
		var list []base.Invoker
		for x := range strings.FieldsSeq(instances) {
			color, lane, _ := strings.Cut(x, "@")
			list = append(list, &instance{url: common.NewURLWithOptions(common.WithParamsValue(registry.KeyService, "order"),
				common.WithParamsValue(registry.KeyColor, color), common.WithParamsValue(registry.KeyLane, lane))})
		}
		below.instanceList.Set(list, below.classify)
		cluster := &instance{url: common.NewURLWithOptions()}
		name[cluster] = called
		cs.invokers, cs.routers = append(cs.invokers, cluster), append(cs.routers, below)
	}
	top = &colorRouter{url: common.NewURLWithOptions(), factory: p.router.factory, classify: p.router.classify}
	top.clusters.Store(cs)
	top.rebuildFromClusters()
	return top, cs.invokers, name
}

// The router skips a registry that has no suitable instance for a call, whether the colour or the
// lane is missing.
func TestRegistryWithoutSuitableInstanceIsSkipped(t *testing.T) {
	for _, c := range []struct {
		name       string
		registries []string
		text       string // of the request; "": no decisions
		idle, want string // the registries if order is in no active channel, and if it is in one
	}{
		{"the lane is in one registry", []string{"A: blue green", "B: @f-1"}, "@f-1#1~checkout:b:7", "B", "B"},
		{"others leave that registry alone", []string{"A: blue green", "B: @f-1"}, "#1~checkout:b:7", "A", "A"},
		{"so does who has no request", []string{"A: blue green", "B: @f-1"}, "", "A", "A"},
		{"the baseline is in both", []string{"A: blue green", "B: blue green @f-1"}, "#1~checkout:b:7", "A B", "A B"},
		{"a colour in each", []string{"A: blue", "B: green"}, "#1~checkout:g:7", "A B", "B"},
		{"the lane is nowhere", []string{"A: blue", "B: green"}, "@f-1#1~checkout:g:7", "A B", "B"},
		{"there are only lanes", []string{"A: @f-1", "B: @f-2"}, "#1~checkout:b:7", "", ""},
	} {
		for _, active := range []bool{false, true} {
			t.Run(c.name+map[bool]string{true: ", in a channel"}[active], func(t *testing.T) {
				ch := checkoutChannel(sdk.UseOther)
				if !active {
					ch.State = sdk.Idle
				}
				source, err := sdk.NewMemorySource(ch)
				if err != nil {
					t.Fatal(err)
				}
				source.Put(catalog.Index, "{apiVersion: bluegreen/v1, revision: 9, channels: {checkout: 7}, lanes: {f-1: {services: [order]}}}")
				p := newCallPathFrom(t, sdk.Identity{Service: "gateway"}, source)
				top, all, name := newMultiRegistryRouter(p, c.registries...)
				var got []string
				p.cluster.onInvoke = func(_ context.Context, inv base.Invocation) result.Result {
					got = nil
					for _, x := range top.Route(all, nil, inv) {
						got = append(got, name[x])
					}
					return &result.RPCResult{}
				}
				want := c.idle
				if active {
					want = c.want
				}
				for range 2 { // the second result comes from the cache
					inv := newInvocation()
					if c.text != "" {
						inv.SetAttachment(tracing.Key, c.text)
						p.interceptor.Invoke(t.Context(), p.cluster, inv)
					} else {
						p.cluster.Invoke(t.Context(), inv)
					}
					if slices.Sort(got); strings.Join(got, " ") != want {
						t.Errorf("may go to %v, want %s", got, want)
					}
				}
			})
		}
	}
}
