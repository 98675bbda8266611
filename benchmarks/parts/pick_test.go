//go:build rivals

package parts

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/cloudwego/kitex/pkg/discovery"
	"github.com/cloudwego/kitex/pkg/loadbalance"
	kratosregistry "github.com/go-kratos/kratos/v3/registry"
	"github.com/go-kratos/kratos/v3/selector"
	"github.com/go-kratos/kratos/v3/selector/p2c"
	"github.com/go-kratos/kratos/v3/selector/random"
	"github.com/go-kratos/kratos/v3/selector/wrr"

	"github.com/bluegreen-go/bluegreen/benchmarks"
	"github.com/bluegreen-go/bluegreen/internal/registry/balance"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const armSDK, armKitexAlias = "**bluegreen**, colour and pick", "Kitex, alias method"

// newKitexPickLoop returns a function that selects instances with one of Kitex' load balancers. Like Kitex'
// client, it looks up the picker of the list in each call. The SDK's loop has such a lookup too.
func newKitexPickLoop(b loadbalance.Loadbalancer, n int) func(int) {
	result := discovery.Result{Cacheable: true, CacheKey: "order"}
	for i := range n {
		result.Instances = append(result.Instances, discovery.NewInstance("tcp", "10.0.0.1:"+strconv.Itoa(i), instanceWeight(i), nil))
	}
	return func(n int) {
		for range n {
			b.GetPicker(result).Next(context.Background(), nil)
		}
	}
}

// filterBlueNodes selects the instances of one colour as Kratos does: with a filter over all instances.
func filterBlueNodes(_ context.Context, nodes []selector.Node) []selector.Node {
	left := make([]selector.Node, 0, len(nodes))
	for _, n := range nodes {
		if n.Metadata()["color"] == "blue" {
			left = append(left, n)
		}
	}
	return left
}

func newKratosPickLoop(s selector.Selector, n int, opts ...selector.SelectOption) func(int) {
	nodes := make([]selector.Node, n)
	for i := range nodes {
		nodes[i] = selector.NewNode("grpc", "10.0.0.1:"+strconv.Itoa(i), &kratosregistry.ServiceInstance{
			Name: "order", Metadata: map[string]string{"weight": strconv.Itoa(instanceWeight(i)), "color": sdk.Colors[i%2].String()},
		})
	}
	s.Apply(nodes)
	return func(n int) {
		for range n {
			if _, done, err := s.Select(context.Background(), opts...); err == nil {
				done(context.Background(), selector.DoneInfo{})
			}
		}
	}
}

// newSDKPickLoop returns a function that determines the colour of a request and selects one of its instances.
func newSDKPickLoop(t *testing.T, n int) func(int) {
	e, known := newCallerState(t, 1), map[**instance]*balance.List{}
	v := buildView(newInstances(n), func(list []*instance, weighed *balance.List) { known[&list[0]] = weighed })
	return func(n int) {
		for range n {
			p := v.Pick(e.rules, e.caller, e.request, sdk.Decision{})
			known[&p.Instances[0]].Pick()
		}
	}
}

func TestPickCostComparedWithKitexAndKratos(t *testing.T) {
	sizes, nanos := []int{10, 100, 1000, 10_000}, map[string]map[int]benchmarks.Interval{}
	for _, n := range sizes {
		arms := []benchmarks.Arm{
			{Name: armSDK, Do: newSDKPickLoop(t, n)},
			{Name: armKitexAlias, Do: newKitexPickLoop(loadbalance.NewWeightedRandomWithAliasMethodBalancer(), n)},
			{Name: "Kitex, weighted random", Do: newKitexPickLoop(loadbalance.NewWeightedRandomBalancer(), n)},
			{Name: "Kitex, weighted round robin", Do: newKitexPickLoop(loadbalance.NewWeightedRoundRobinBalancer(), n)},
			{Name: "Kratos, random", Do: newKratosPickLoop(random.New(), n)},
			{Name: "Kratos, p2c", Do: newKratosPickLoop(p2c.New(), n)},
			{Name: "Kratos, weighted round robin", Do: newKratosPickLoop(wrr.New(), n)},
			{Name: "Kratos, colour filter, then random", Do: newKratosPickLoop(random.New(), n, selector.WithNodeFilter(filterBlueNodes))},
		}
		s := benchmarks.BySide(31, 2*time.Millisecond, arms...)
		for _, a := range arms {
			if nanos[a.Name] == nil {
				nanos[a.Name] = map[int]benchmarks.Interval{}
			}
			nanos[a.Name][n] = benchmarks.MedianOf(s.Nanos[a.Name])
		}
		if got := s.Ratio(armSDK, armKitexAlias); n == 100 && got.IsAbove(2) {
			t.Errorf("%v times as long as Kitex' alias method, which knows no colours; want at most 2", got)
		}
	}
	benchmarks.Print(t, "rivals", benchmarks.Grid("CPU time of a pick, by instances", sizes, nanos))
}
