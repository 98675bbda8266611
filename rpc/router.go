package rpc

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/cluster/router"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// routerFactory creates one router per directory. It keeps them to report which instances the process
// sees, and to connect a router that chooses among registries with the routers of these registries.
type routerFactory struct {
	tracer             *tracing.Tracer
	classifier         classifier
	mu                 sync.Mutex
	registryRouters    []*colorRouter               // those of registry directories
	routerByURL        map[*common.URL]*colorRouter // the same routers, by the registry's URL for one reference
	unattachedRouters  map[*common.URL]*colorRouter // those of directories with a fixed list, until routerOfCluster connects them
	longestCallTimeout time.Duration                // the longest one of all references

	chains             map[*common.URL]map[string]router.PriorityRouter // all routers by name, for registry directories; nil: the cluster exists already
	incompleteChains   map[*common.URL]*ruleRouters                     // chains that dubbo-go is creating
	chainLength        int                                              // number of router factories that add to a chain
	tagRules           tagRules
	balancer           balancer
	isRecheckScheduled atomic.Bool // a recheck of the parts is scheduled
}

func newRouterFactory(tracer *tracing.Tracer) *routerFactory {
	return &routerFactory{tracer: tracer, routerByURL: map[*common.URL]*colorRouter{}, unattachedRouters: map[*common.URL]*colorRouter{},
		chains: map[*common.URL]map[string]router.PriorityRouter{}, incompleteChains: map[*common.URL]*ruleRouters{}}
}

// NewPriorityRouter implements dubbo-go's router.PriorityRouterFactory. The first call with a
// registry's URL is for the directory of this registry. Later routers belong to a list of
// registries, or, if the URL is the same again, to a group.
func (f *routerFactory) NewPriorityRouter(url *common.URL) (router.PriorityRouter, error) {
	log := f.tracer.Client().Logger()
	r := &colorRouter{url: url, factory: f, classify: f.classifier.classifyFuncForDirectory(url, log)}
	if r.isDirect = isDirectURL(url); r.isDirect {
		if iface := url.Service(); f.classifier.isNewWarning("direct", iface) {
			log.Warn("bluegreen: a service is called at a fixed address, without the registry; these calls ignore colours", "interface", iface)
		}
		return r, nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if url.SubURL != nil {
		r.ruleRouters = f.addToChain(url, extensionName, nil)
	}
	switch {
	case url.SubURL == nil:
		r.hasFixedList = true
		f.unattachedRouters[url] = r
	case f.routerByURL[url] == nil:
		f.routerByURL[url] = r
		f.registryRouters = append(f.registryRouters, r)
		f.longestCallTimeout = max(f.longestCallTimeout, longestTimeout(url.SubURL))
		f.tracer.Client().Recheck()
	default:
		r.hasFixedList = true
	}
	return r, nil
}

// routerOfCluster returns the router of the cluster that has the URL, or nil.
//
// A cluster in front of a registry has the registry's URL. A cluster in front of a group has the
// URL of the group's first instance. The list of a group never changes; dubbo-go creates a new
// group instead. The router that the group really uses is another one, created later with the
// registry's URL. It classifies instances like the router of the registry.
func (f *routerFactory) routerOfCluster(url *common.URL, classify func(base.Invoker) view.Class) *colorRouter {
	if url == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if r := f.routerByURL[url]; r != nil {
		return r
	}
	r := f.unattachedRouters[url]
	if r == nil {
		return nil
	}
	delete(f.unattachedRouters, url)
	r.classify = classify
	r.instanceList.Set(r.instanceList.All(), classify)
	return r
}

// colorRouter selects the instances of the decided colour from the list of one directory. The
// directory stands for one interface at one registry, for a group of it, or for several registries.
type colorRouter struct {
	url          *common.URL
	factory      *routerFactory
	classify     func(base.Invoker) view.Class
	instanceList route.List[base.Invoker]
	clusters     atomic.Pointer[clusterList] // nil: the list contains instances
	ruleRouters  *ruleRouters                // nil: the directory belongs to no registry
	hasFixedList bool                        // the directory's list never changes
	isDirect     bool                        // the program configured the addresses, not a registry
	parent       atomic.Pointer[colorRouter] // router that chooses among this and other registries; nil: none

	consumerURL    atomic.Pointer[common.URL]   // the URL that dubbo-go routes with; nil before the first call
	hasTagRule     atomic.Pointer[atomic.Bool]  // whether a tag rule exists
	shortcutListMu sync.Mutex                   // locked while updateShortcutList runs
	shortcutList   atomic.Pointer[shortcutList] // nil: the list is not uniform
}

// Priority puts the router behind all others, so that it has the last word: see
// [colorRouter.routeWithinColor].
func (r *colorRouter) Priority() int64 { return math.MaxInt32 }

// URL returns the consumer's URL.
func (r *colorRouter) URL() *common.URL { return r.url }

// Notify replaces the list of instances or clusters.
func (r *colorRouter) Notify(invokers []base.Invoker) {
	invokers = slices.Clone(invokers)
	cs := r.factory.clusterListFromInvokers(invokers, r.classify)
	r.clusters.Store(cs)
	if cs != nil {
		cs.setParent(r)
		r.rebuildFromClusters()
	} else {
		workaround.InterceptClosingNotices(invokers)
		before := r.instanceList.View()
		r.instanceList.Set(invokers, r.classify)
		if !r.hasFixedList { // a fixed list is never replaced, so the balancer would never forget it
			r.factory.balancer.replaceLists(before, r.instanceList.View())
		}
	}
	r.hasTagRule.Store(r.factory.tagRules.tagRuleExistsForInstances(invokers))
	r.updateShortcutList()
	if up := r.parent.Load(); up != nil {
		up.rebuildFromClusters()
	}
	r.factory.tracer.Client().Recheck()
}

// rebuildFromClusters rebuilds the list after a change in one of the clusters below.
func (r *colorRouter) rebuildFromClusters() {
	if cs := r.clusters.Load(); cs != nil {
		m := cs.currentMergedClusters(cs.invokers)
		r.instanceList.Set(m.view.All(), m.view.ClassOf)
	}
}

// view returns the instances that the router knows, including those behind clusters.
func (r *colorRouter) view() *view.View[base.Invoker] {
	if cs := r.clusters.Load(); cs != nil {
		return cs.currentMergedClusters(cs.invokers).view
	}
	return r.instanceList.View()
}

// Route implements dubbo-go's router. It runs once per attempt.
func (r *colorRouter) Route(invokers []base.Invoker, consumer *common.URL, inv base.Invocation) []base.Invoker {
	r.storeConsumerURL(consumer)
	c := callOf(inv)
	if cs := r.clusters.Load(); cs != nil && len(invokers) > 0 {
		return cs.pick(c, invokers)
	}
	if c != nil && r.clusters.Load() == nil {
		if left := r.routeWithinColor(c, invokers, consumer, inv); len(left) > 0 {
			writeDecisions(r.factory.tracer, c.Trail(), left[0].GetURL(), inv)
			return left
		}
	}
	var left []base.Invoker
	switch {
	case c == nil || len(invokers) == 0:
		left = r.instanceList.Baseline(invokers, r.classify)
	case r.isDirect:
		r.factory.tracer.Counters().Crossing("", "direct")
		return invokers
	default:
		// Instances that the other routers exclude do not count as live here.
		left = route.Pick(c, r.instanceList.Among(invokers, r.classify)).Instances
		writeDecisions(r.factory.tracer, c.Trail(), invokers[0].GetURL(), inv)
	}
	if len(left) == 0 && r.hasFixedList {
		// The router above saw more instances in this group a moment ago. An empty list would fail
		// the call.
		return invokers
	}
	return left
}
