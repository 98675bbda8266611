package rpc

import (
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/registry/balance"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
)

// LoadBalancer is the name of the SDK's load balancer. Its cost per call does not depend on the
// number of instances. To use it, set it as the load balancer of a reference, like "random".
//
// It picks instances by weight, and lets the weight of a new instance grow during its warm-up. Of
// two picked instances it prefers the one with fewer calls in flight.
const LoadBalancer = "bluegreen"

// balancer implements the load balancer [LoadBalancer]. The zero balancer is ready to use; its
// methods may be called concurrently.
//
// Routers pass their lists of instances to replaceLists. A list keeps the same slice until its instances
// change, so balancer identifies a list by the address of its first element.
type balancer struct {
	mu    sync.Mutex                                      // held while lists are replaced
	lists atomic.Pointer[map[*base.Invoker]*balancedList] // by the address of the first element
}

// balancedList is a list of instances that a router has registered with replaceLists.
type balancedList struct {
	instances []base.Invoker
	list      atomic.Pointer[balance.List] // nil until the first pick
	isRemoved atomic.Bool
}

// Select implements dubbo-go's loadbalance.LoadBalance.
func (b *balancer) Select(invokers []base.Invoker, _ base.Invocation) base.Invoker {
	switch len(invokers) {
	case 0:
		return nil
	case 1:
		return invokers[0]
	}
	if known := b.findList(invokers); known != nil {
		return invokers[known.weightedList().Pick()]
	}
	// This list was made for this call alone, such as the instances that remain after a failed
	// attempt.
	return invokers[balance.NewList(toBalanceInstances(invokers), time.Now()).Pick()]
}

// findList returns the registered list that equals the given one, or nil if no router has registered
// it.
func (b *balancer) findList(list []base.Invoker) *balancedList {
	lists := b.lists.Load()
	if lists == nil {
		return nil
	}
	if x := (*lists)[&list[0]]; x != nil && len(x.instances) == len(list) {
		return x
	}
	return nil
}

// replaceLists replaces the lists of the old view with the lists of the new one. Either view may be nil. A
// call that still uses an old list finds it unregistered.
func (b *balancer) replaceLists(before, now *view.View[base.Invoker]) {
	b.mu.Lock()
	defer b.mu.Unlock()
	lists := map[*base.Invoker]*balancedList{}
	if old := b.lists.Load(); old != nil {
		maps.Copy(lists, *old)
	}
	if before != nil {
		before.Lists(func(list []base.Invoker) {
			if x := lists[&list[0]]; x != nil {
				x.isRemoved.Store(true)
				delete(lists, &list[0])
			}
		})
	}
	if now != nil {
		now.Lists(func(list []base.Invoker) { lists[&list[0]] = &balancedList{instances: list} })
	}
	b.lists.Store(&lists)
}

// warmUpRefreshInterval is the interval at which weights are recalculated while instances warm up.
const warmUpRefreshInterval = 10 * time.Second

// weightedList returns the list with its weights. The first pick calculates them.
func (x *balancedList) weightedList() *balance.List {
	if l := x.list.Load(); l != nil {
		return l
	}
	l := balance.NewList(toBalanceInstances(x.instances), time.Now())
	if !x.list.CompareAndSwap(nil, l) {
		return x.list.Load()
	}
	x.refreshDuringWarmUp(l)
	return l
}

// refreshDuringWarmUp recalculates the weights periodically until they stop growing or the list is forgotten.
func (x *balancedList) refreshDuringWarmUp(l *balance.List) {
	if x.isRemoved.Load() || !l.IsWarmingUp() {
		return
	}
	time.AfterFunc(warmUpRefreshInterval, func() {
		l.Refresh(time.Now())
		x.refreshDuringWarmUp(l)
	})
}

// toBalanceInstances returns the properties of the instances that the pick depends on.
func toBalanceInstances(invokers []base.Invoker) []balance.Instance {
	out := make([]balance.Instance, len(invokers))
	for i, x := range invokers {
		out[i] = toBalanceInstance(x.GetURL())
	}
	return out
}

// registryWeightKey is the parameter that holds the weight of a registry if a reference has several
// registries.
const registryWeightKey = constant.RegistryKey + "." + constant.WeightKey

// toBalanceInstance reads weight, start time and warm-up from an instance's URL. It ignores weights per
// method: dubbo-go writes them for every method, even if the configuration has none.
func toBalanceInstance(url *common.URL) balance.Instance {
	p := peerOf(url)
	if p == nil {
		return balance.Instance{Load: &balance.Load{}}
	}
	weight := url.GetParamInt(constant.WeightKey, constant.DefaultWeight)
	if url.GetParamBool(constant.RegistryKey+"."+constant.RegistryLabelKey, false) {
		weight = url.GetParamInt(registryWeightKey, constant.DefaultWeight)
	}
	since, unit := startTimeOf(url)
	warmup := time.Duration(url.GetParamInt(constant.WarmupKey, int64(constant.DefaultWarmup*time.Second/unit))) * unit
	return balance.Instance{Weight: weight, StartedAt: since, Warmup: warmup, Load: &p.load}
}

// startTimeOf returns the start time of an instance, and the unit of its warm-up: seconds for Go,
// milliseconds for Java. The time is zero if the record has none. The parameter timestamp is of no use:
// if the record has none, it is the caller's own start.
func startTimeOf(url *common.URL) (since time.Time, unit time.Duration) {
	if n := url.GetParamInt(constant.InstanceTimestampKey, 0); n > 0 { // by application, in milliseconds for both
		if strings.HasPrefix(url.GetParam(constant.ReleaseKey, ""), "dubbo-golang-") {
			return time.UnixMilli(n), time.Second
		}
		return time.UnixMilli(n), time.Millisecond
	}
	n := url.GetParamInt(constant.RemoteTimestampKey, 0)
	switch {
	case n <= 0:
		return time.Time{}, time.Second
	case n > 1e11:
		return time.UnixMilli(n), time.Millisecond
	}
	return time.Unix(n, 0), time.Second
}
