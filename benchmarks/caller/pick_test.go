package caller

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3/cluster/cluster"
	"dubbo.apache.org/dubbo-go/v3/cluster/loadbalance"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"

	"github.com/bluegreen-go/bluegreen/benchmarks"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// dubboPickers returns the functions by which dubbo-go selects an instance without the SDK. The tag
// router is the only one that can distinguish colours.
func dubboPickers() map[string]func(list []base.Invoker) func(int) {
	ways := map[string]func([]base.Invoker) func(int){}
	for _, name := range extension.GetAllLoadbalanceNames() {
		if name == rpc.LoadBalancer { // the import of package rpc registers it
			continue
		}
		b := extension.GetLoadbalance(name)
		ways[name] = func(list []base.Invoker) func(int) { return newSelectLoop(b, list) }
	}
	tags, err := extension.GetRouterFactory(constant.TagRouterFactoryKey).NewPriorityRouter(nil)
	if err != nil {
		return ways
	}
	random := extension.GetLoadbalance(constant.LoadBalanceKeyRandom)
	ways["tags, then random"] = func(list []base.Invoker) func(int) {
		url, inv := common.NewURLWithOptions(), invocation.NewRPCInvocation("Place", nil, nil)
		inv.SetAttachment(constant.Tagkey, "blue")
		return func(n int) {
			for range n {
				random.Select(tags.Route(list, url, inv), inv)
			}
		}
	}
	return ways
}

func newSelectLoop(b loadbalance.LoadBalance, list []base.Invoker) func(int) {
	inv := invocation.NewRPCInvocation("Place", nil, nil)
	return func(n int) {
		for range n {
			b.Select(list, inv)
		}
	}
}

// newInvokers returns the instances of an interface. For the interface "tagged", the tags contain
// the colours.
func newInvokers(iface string, n int) []base.Invoker {
	list := make([]base.Invoker, n)
	for i := range list {
		url := providerURL(noopProtocolName, iface, i)
		if iface == "tagged" {
			url.SetParam(constant.Tagkey, sdk.Colors[i%2].String())
		}
		list[i] = &noopInvoker{base.NewBaseInvoker(url)}
	}
	return list
}

// Names of the arms with the SDK.
const (
	armBalancerOnly      = "**bluegreen**"
	armRouterAndBalancer = "**colour, then bluegreen**"
)

// sdkPickArms returns the functions of the SDK: the load balancer alone, and the load balancer after
// the router has selected the colour of the call.
func sdkPickArms(ctx context.Context, t *testing.T, n int) []benchmarks.Arm {
	t.Helper()
	directory := common.NewURLWithOptions()
	directory.SubURL = common.NewURLWithOptions()
	r, err := extension.GetRouterFactories()["bluegreen"]().NewPriorityRouter(directory)
	if err != nil {
		t.Fatal(err)
	}
	list, b := newInvokers("sdk", n), extension.GetLoadbalance(rpc.LoadBalancer)
	r.Notify(list)
	inv := newInvocationWithDecision(ctx, list)
	all := r.Route(list, directory, invocation.NewRPCInvocation("Place", nil, nil))
	return []benchmarks.Arm{
		{Name: armBalancerOnly, Do: newSelectLoop(b, all)},
		{Name: armRouterAndBalancer, Do: func(n int) {
			for range n {
				b.Select(r.Route(all, directory, inv), inv)
			}
		}},
	}
}

// newInvocationWithDecision returns the invocation of a call in the request of ctx, as the SDK's interceptor passes
// it on.
func newInvocationWithDecision(ctx context.Context, list []base.Invoker) base.Invocation {
	inv := invocation.NewRPCInvocation("Place", nil, nil)
	cluster.GetClusterInterceptor("bluegreen").Invoke(ctx, list[0], inv)
	return inv
}

// comparePickers compares functions that select an instance.
func comparePickers(ctx context.Context, t *testing.T, ways map[string]func([]base.Invoker) func(int)) {
	sizes, rounds := []int{10, 100, 1000}, 9
	const random = constant.LoadBalanceKeyRandom
	names := []string{random}
	if benchmarks.InFull() {
		sizes, rounds, names = []int{10, 100, 1000, 10_000}, 31, slices.Sorted(maps.Keys(ways))
	}
	nanos := map[string]map[int]benchmarks.Interval{}
	for _, n := range sizes {
		arms := sdkPickArms(ctx, t, n)
		if n > 1000 {
			names = []string{random} // the others take equally long
		}
		for _, name := range names {
			iface := "plain"
			if strings.HasPrefix(name, "tags") {
				iface = "tagged"
			}
			arms = append(arms, benchmarks.Arm{Name: name, Do: ways[name](newInvokers(iface, n))})
		}
		s := benchmarks.BySide(rounds, 2*time.Millisecond, arms...)
		for _, a := range arms {
			if nanos[a.Name] == nil {
				nanos[a.Name] = map[int]benchmarks.Interval{}
			}
			nanos[a.Name][n] = benchmarks.MedianOf(s.Nanos[a.Name])
		}
		for _, name := range []string{armBalancerOnly, armRouterAndBalancer} {
			if s.Allocs[name] >= 0.01 {
				t.Errorf("%d instances, %s: %.2f allocations, want none", n, name, s.Allocs[name])
			}
			if got := s.Ratio(random, name); benchmarks.InFull() && got.IsBelow(1) {
				t.Errorf("%s: dubbo-go's random takes %v times as long with %d instances, want it to be slower", name, got, n)
			}
		}
	}
	most := sizes[len(sizes)-1]
	if few, many := nanos[armRouterAndBalancer][10], nanos[armRouterAndBalancer][most]; benchmarks.InFull() && many.IsAbove(3*few.High) {
		t.Errorf("%.0f ns with %d instances, %.0f ns with 10: want about the same", many.Median, most, few.Median)
	}
	benchmarks.Show(t, "pick", benchmarks.Grid("CPU time of a pick, by instances", sizes, nanos))
}
