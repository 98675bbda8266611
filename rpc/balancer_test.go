package rpc

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// instancesWithWeights returns instances with the given weights, alternately blue and green. They respond at
// once.
func instancesWithWeights(weights ...int) []base.Invoker {
	out := make([]base.Invoker, len(weights))
	for i, w := range weights {
		out[i] = &instance{url: common.NewURLWithOptions(
			common.WithIp("127.0.0.1"), common.WithPort(strconv.Itoa(2000+i)), common.WithParamsValue(constant.WeightKey, strconv.Itoa(w)),
			common.WithParamsValue(registry.KeyService, "order"), common.WithParamsValue(registry.KeyColor, sdk.Colors[i%2].String()),
		)}
	}
	return out
}

// pickFractions picks many times and returns the fraction of picks for each instance of the list.
func pickFractions(b *balancer, list []base.Invoker) []float64 {
	const picks = 20_000
	count, out := map[base.Invoker]int{}, make([]float64, len(list))
	for range picks {
		count[b.Select(list, nil)]++
	}
	for i, x := range list {
		out[i] = float64(count[x]) / picks
	}
	return out
}

func approximatelyEqual(got []float64, want ...float64) bool {
	for i := range want {
		if got[i] < want[i]-0.02 || got[i] > want[i]+0.02 {
			return false
		}
	}
	return len(got) == len(want)
}

func TestBalancerFollowsWeights(t *testing.T) {
	for name, c := range map[string]struct {
		weights []int
		want    []float64
	}{
		"3 to 1":                  {[]int{300, 100}, []float64{0.75, 0.25}},
		"one has none":            {[]int{0, 100, 100}, []float64{0, 0.5, 0.5}},
		"dubbo-go's default of 0": {[]int{0, 0}, []float64{0.5, 0.5}},
	} {
		b, list := &balancer{}, instancesWithWeights(c.weights...)
		if got := pickFractions(b, list); !approximatelyEqual(got, c.want...) {
			t.Errorf("%s, a list made for one call: got %.2f, want %.2f", name, got, c.want)
		}
		b.replaceLists(nil, view.New(list, func(base.Invoker) view.Class { return view.Class{} }))
		if got := pickFractions(b, list); !approximatelyEqual(got, c.want...) {
			t.Errorf("%s, the list of a router: got %.2f, want %.2f", name, got, c.want)
		}
	}
}

func TestBalancerPicksWithinTheColour(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"}, checkoutChannel(sdk.UseOther))
	p.instances = instancesWithWeights(100, 300, 100, 100)
	p.router.Notify(p.instances)
	ctx, trail := p.tracer.Start(t.Context(), nil)
	want := trail.Decisions()[0].Color
	b := &p.router.factory.balancer
	count := map[string]int{}
	inv := newInvocation()
	inv.SetAttribute(callAttributeKey, p.interceptor.callStarter.Start(ctx, p.tracer, trail))
	for range 10_000 {
		list := p.router.Route(p.instances, nil, inv)
		if b.findList(list) == nil {
			t.Fatal("the balancer does not know the router's list")
		}
		url := b.Select(list, inv).GetURL()
		if got := url.GetParam(registry.KeyColor, ""); got != want.String() {
			t.Fatalf("picked an instance of %s, want %s", got, want)
		}
		count[url.Port]++
	}
	if len(count) != 2 {
		t.Errorf("picked %v, want both instances of the colour", count)
	}
}

func TestBalancerFollowsChanges(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	b := &p.router.factory.balancer
	list := instancesWithWeights(100, 100)
	p.router.Notify(list)
	settled := p.router.Route(list, nil, newInvocation())
	if got := pickFractions(b, settled); !approximatelyEqual(got, 0.5, 0.5) {
		t.Fatalf("got %.2f, want halves", got)
	}
	list[0].GetURL().SetParam(constant.WeightKey, "300")
	p.router.Notify(list)
	if got := pickFractions(b, p.router.Route(list, nil, newInvocation())); !approximatelyEqual(got, 0.75, 0.25) {
		t.Errorf("after a change of weight: got %.2f, want 0.75 and 0.25", got)
	}
	if b.findList(settled) != nil {
		t.Error("the list before is still remembered")
	}
}

// Every change of a group creates a new fixed list and a router for it.
func TestBalancerDropsListsOfReplacedGroups(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	p.router.hasFixedList = true
	p.router.Notify(instancesWithWeights(100, 300))
	b, list := &p.router.factory.balancer, p.router.instanceList.All()
	if b.findList(list) != nil {
		t.Error("a list that nobody will take back is remembered")
	}
	if got := pickFractions(b, list); !approximatelyEqual(got, 0.25, 0.75) {
		t.Errorf("got %.2f, want 0.25 and 0.75", got)
	}
}

func TestBalancerAppliesWarmUp(t *testing.T) {
	now := time.Now()
	halfwayMs := fmt.Sprint(now.Add(-5 * time.Minute).UnixMilli())
	reference := common.NewURLWithOptions( // of a caller that has just started
		common.WithParamsValue(constant.TimestampKey, fmt.Sprint(now.Unix())), common.WithParamsValue(constant.ReleaseKey, "dubbo-golang-3.3.3"),
	)
	for _, c := range []struct {
		name   string
		params map[string]string
		low    int64
		high   int64
	}{
		{"Go, just started", map[string]string{"timestamp": fmt.Sprint(now.Unix())}, 1, 10},
		{"Go, halfway", map[string]string{"timestamp": fmt.Sprint(now.Add(-5 * time.Minute).Unix())}, 45, 60},
		{"Go, its own warm-up", map[string]string{"timestamp": fmt.Sprint(now.Add(-5 * time.Minute).Unix()), "warmup": "300"}, 100, 100},
		{"Java, halfway", map[string]string{"timestamp": halfwayMs, "release": "3.3.2"}, 45, 60},
		{"Java, its own warm-up", map[string]string{"timestamp": halfwayMs, "release": "3.3.2", "warmup": "300000"}, 100, 100},
		{"Go by application, halfway", map[string]string{"instance.timestamp": halfwayMs, "release": "dubbo-golang-3.3.3"}, 45, 60},
		{"Go by application, its own warm-up", map[string]string{"instance.timestamp": halfwayMs, "release": "dubbo-golang-3.3.3", "warmup": "1200"}, 20, 30},
		{"Java by application, its own warm-up", map[string]string{"instance.timestamp": halfwayMs, "release": "3.3.2", "warmup": "1200000"}, 20, 30},
		{"no start", nil, 100, 100},
	} {
		url := instancesWithWeights(100)[0].GetURL()
		for k, v := range c.params {
			url.SetParam(k, v)
		}
		if got, _ := toBalanceInstance(url.MergeURL(reference)).WeightAt(now); got < c.low || got > c.high {
			t.Errorf("%s: weight %d, want %d to %d", c.name, got, c.low, c.high)
		}
	}
}

func TestInFlightCallsCountAsInstanceLoad(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	list := instancesWithWeights(100, 100)
	first, _ := list[0].(*instance)
	during := int64(0)
	first.onInvoke = func(context.Context, base.Invocation) result.Result {
		during = peerOf(first.url).load.InFlight()
		return &result.RPCResult{}
	}
	p.filter.Invoke(t.Context(), first, newInvocation())
	if after := peerOf(first.url).load.InFlight(); during != 1 || after != 0 {
		t.Errorf("%d calls under way during a call and %d after, want 1 and 0", during, after)
	}
}

func TestSelectAllocatesNothing(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	list := instancesWithWeights(make([]int, 100)...)
	p.router.Notify(list)
	list, b := p.router.instanceList.All(), &p.router.factory.balancer
	if n := testing.AllocsPerRun(1000, func() { b.Select(list, nil) }); n != 0 {
		t.Errorf("a pick allocates %v times, want 0", n)
	}
}
