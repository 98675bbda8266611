package rpc

import (
	"cmp"
	"slices"
	"sync/atomic"

	"dubbo.apache.org/dubbo-go/v3/cluster/router"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
)

// ruleRouters holds the other routers of the chain that a colorRouter belongs to: those for tags,
// conditions and scripts, and those of the program.
type ruleRouters struct {
	byName map[string]router.PriorityRouter        // guarded by the mu of routers; nil: no router
	sorted atomic.Pointer[[]router.PriorityRouter] // nil until the chain is complete
}

// addToChain adds a router to the chain that dubbo-go is creating for the URL, and returns that
// chain. dubbo-go asks each factory once for each chain, in any order. The caller holds f.mu.
func (f *routerFactory) addToChain(url *common.URL, name string, r router.PriorityRouter) *ruleRouters {
	chain := f.incompleteChains[url]
	if chain == nil {
		chain = &ruleRouters{byName: map[string]router.PriorityRouter{}}
		f.incompleteChains[url] = chain
	}
	if chain.byName[name] = r; len(chain.byName) < f.chainLength {
		return chain
	}
	var sorted []router.PriorityRouter
	for _, r := range chain.byName {
		if r != nil {
			sorted = append(sorted, r)
		}
	}
	slices.SortFunc(sorted, func(a, b router.PriorityRouter) int { return cmp.Compare(a.Priority(), b.Priority()) })
	chain.sorted.Store(&sorted)
	delete(f.incompleteChains, url)
	return chain
}

// wrapRouterFactories makes all router factories report their routers.
func (f *routerFactory) wrapRouterFactories() {
	f.chainLength = 1 // the colorRouter
	for name, factory := range extension.GetRouterFactories() {
		if name != extensionName {
			f.chainLength++
			extension.SetRouterFactory(name, func() router.PriorityRouterFactory { return &recordingRouterFactory{factory(), name, f} })
		}
	}
}

// routeWithinColor applies the rules of the other routers to the instances of the decided colour, so
// that a preference such as "own zone first" cannot choose the colour. allowed is the result of
// these rules for all instances.
//
// It returns nil if the rules have excluded nothing, or if they allow no instance of the colour.
func (r *colorRouter) routeWithinColor(c *route.Call, allowed []base.Invoker, consumer *common.URL, inv base.Invocation) []base.Invoker {
	all := r.instanceList.All()
	if len(allowed) >= len(all) || r.ruleRouters == nil || r.ruleRouters.sorted.Load() == nil {
		return nil
	}
	if r.shortcutList.Load() == nil {
		all = filterByService(all, consumer)
	}
	if len(allowed) >= len(all) {
		return nil
	}
	list := route.Pick(c, r.instanceList.Among(all, r.classify)).Instances
	if len(list) == len(all) { // the call has no colour
		return allowed
	}
	inv.SetAttribute(constant.RouterCacheDisable, true) // the cache of the tag router has all instances
	list = slices.Clone(list)                           // a router may modify its list
	for _, other := range *r.ruleRouters.sorted.Load() {
		if len(list) > 0 {
			list = other.Route(list, consumer, inv)
		}
	}
	return list
}

// filterByService returns the instances that dubbo-go's chain begins with: those with the consumer's
// interface, group and version, or all if there are none.
func filterByService(all []base.Invoker, consumer *common.URL) []base.Invoker {
	if consumer == nil {
		return all
	}
	key := consumer.ServiceKey()
	found := slices.DeleteFunc(slices.Clone(all), func(x base.Invoker) bool { return x.GetURL() == nil || x.GetURL().ServiceKey() != key })
	if len(found) == 0 {
		return all
	}
	return found
}
