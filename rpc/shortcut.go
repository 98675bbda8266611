package rpc

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"dubbo.apache.org/dubbo-go/v3/cluster/cluster"
	clusterdirectory "dubbo.apache.org/dubbo-go/v3/cluster/directory"
	"dubbo.apache.org/dubbo-go/v3/cluster/router"
	"dubbo.apache.org/dubbo-go/v3/common"
	dubboconfig "dubbo.apache.org/dubbo-go/v3/common/config"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/config_center"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// EnvShortcut is the name of the environment variable that turns the routing shortcut off with the
// value false. The shortcut skips those steps of dubbo-go's router chain that cannot change the
// result. Without it, calls reach the same instances, but their cost grows with the number of
// instances.
const EnvShortcut = "BLUE_GREEN_RPC_SHORTCUT"

func isShortcutEnabled() (bool, error) {
	isEnabled, err := value.Bool(cmp.Or(value.Getenv(EnvShortcut), "true"))
	if err != nil {
		return false, fmt.Errorf("rpc: %s: %w", EnvShortcut, err)
	}
	return isEnabled, nil
}

// shortcutDirectory lists the instances for a call without dubbo-go's router chain where the result is the
// same. For every call, the chain copies the list, compares the service of each instance and reads
// the tag of each instance. Without tags, the result of this work stays the same until the list
// changes. Only the routers with their own rules must still run, and those without a rule return at
// once.
type shortcutDirectory struct {
	clusterdirectory.Directory
	colorRouter  *colorRouter
	otherRouters []router.PriorityRouter // the other routers of the chain in its order, without the tag router
}

// List implements dubbo-go's directory.
func (s *shortcutDirectory) List(inv base.Invocation) []base.Invoker {
	u := s.colorRouter.shortcutList.Load()
	if u == nil || u.hasTagRule.Load() {
		return s.Directory.List(inv)
	}
	if _, asks := inv.GetAttachment(constant.Tagkey); asks {
		return s.Directory.List(inv)
	}
	list := u.instances
	for _, r := range s.otherRouters {
		list = r.Route(list, u.consumerURL, inv)
	}
	return s.colorRouter.Route(list, u.consumerURL, inv)
}

// shortcutList is a list of instances that dubbo-go's chain would pass to the routers with rules
// unchanged.
type shortcutList struct {
	instances   []base.Invoker
	consumerURL *common.URL
	hasTagRule  *atomic.Bool // a tag rule exists
}

// storeConsumerURL stores the consumer URL that dubbo-go routes with.
func (r *colorRouter) storeConsumerURL(consumer *common.URL) {
	if consumer != nil && r.consumerURL.Load() == nil && r.consumerURL.CompareAndSwap(nil, consumer) {
		r.updateShortcutList()
	}
}

// updateShortcutList determines whether the router's list is uniform. It is not uniform if it contains
// instances of other services, groups or versions, or instances with a tag.
func (r *colorRouter) updateShortcutList() {
	r.shortcutListMu.Lock()
	defer r.shortcutListMu.Unlock()
	r.shortcutList.Store(nil)
	list, consumer := r.instanceList.All(), r.consumerURL.Load()
	if len(list) == 0 || r.clusters.Load() != nil || consumer == nil || consumer.GetParam(constant.Tagkey, "") != "" {
		return
	}
	service := consumer.ServiceKey()
	for _, x := range list {
		if url := x.GetURL(); url == nil || url.ServiceKey() != service || url.GetParam(constant.Tagkey, "") != "" {
			return
		}
	}
	r.shortcutList.Store(&shortcutList{list, consumer, r.hasTagRule.Load()})
}

// tagRules stores which applications have had tag rules. The zero tagRules is ready to use; its
// methods may be called concurrently.
type tagRules struct {
	mu            sync.Mutex
	byApplication map[string]*atomic.Bool
}

// tagRuleExistsForInstances returns the result of tagRuleExistsForApplication for the application whose rule dubbo-go applies to the list.
func (t *tagRules) tagRuleExistsForInstances(list []base.Invoker) *atomic.Bool {
	if len(list) == 0 || list[0].GetURL() == nil {
		return &atomic.Bool{}
	}
	return t.tagRuleExistsForApplication(list[0].GetURL().GetParam(constant.ApplicationKey, ""))
}

// tagRuleExistsForApplication returns a flag that is true if the application has had a tag rule since this process
// started to listen for rules.
func (t *tagRules) tagRuleExistsForApplication(application string) *atomic.Bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known := t.byApplication[application]; known != nil {
		return known
	}
	is := &atomic.Bool{}
	center := dubboconfig.GetEnvInstance().GetDynamicConfiguration()
	if center == nil {
		return is // the configuration center may exist later
	}
	if t.byApplication == nil {
		t.byApplication = map[string]*atomic.Bool{}
	}
	t.byApplication[application] = is
	key := application + constant.TagRouterRuleSuffix
	center.AddListener(key, &tagListener{is})
	if rule, err := center.GetRule(key); err == nil && rule != "" {
		is.Store(true)
	}
	return is
}

// tagListener sets the flag when a rule changes.
type tagListener struct{ hasRule *atomic.Bool }

// Process implements dubbo-go's config_center.ConfigurationListener.
func (l *tagListener) Process(*config_center.ConfigChangeEvent) { l.hasRule.Store(true) }

// shortcutCluster is one of dubbo-go's clusters, with a shortcut as its directory.
type shortcutCluster struct {
	cluster.Cluster
	routers *routerFactory
}

// Join implements dubbo-go's cluster.
func (c *shortcutCluster) Join(d clusterdirectory.Directory) base.Invoker {
	if _, ofRegistry := d.(dubboregistry.NotifyListener); ofRegistry {
		if own, other, ok := c.routers.takeChain(d.GetURL()); ok {
			d = &shortcutDirectory{d, own, other}
		}
	}
	return c.Cluster.Join(d)
}

// recordingRouterFactory is a router factory that passes each new router to recordRouter.
type recordingRouterFactory struct {
	router.PriorityRouterFactory
	name    string
	routers *routerFactory
}

// NewPriorityRouter implements dubbo-go's router.PriorityRouterFactory.
func (n *recordingRouterFactory) NewPriorityRouter(url *common.URL) (router.PriorityRouter, error) {
	r, err := n.PriorityRouterFactory.NewPriorityRouter(url)
	if err != nil {
		r = nil // dubbo-go continues without this router
	}
	if url.SubURL != nil {
		n.routers.recordRouter(url, n.name, r)
	}
	return r, err
}

// recordRouter stores a router that dubbo-go has created for a directory, or nil if it created none, until
// Join uses it. Only the first router of each name counts: later ones belong to groups.
func (f *routerFactory) recordRouter(url *common.URL, name string, r router.PriorityRouter) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.addToChain(url, name, r)
	chain, known := f.chains[url]
	switch {
	case !known:
		f.chains[url] = map[string]router.PriorityRouter{name: r}
	case chain != nil:
		if _, again := chain[name]; !again {
			chain[name] = r
		}
	}
}

// takeChain returns the routers of a registry's directory, only once for each directory. ok is false
// if a router is unknown, or if one of them needs the results of dubbo-go's chain.
func (f *routerFactory) takeChain(url *common.URL) (own *colorRouter, other []router.PriorityRouter, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	own, chain := f.routerByURL[url], f.chains[url]
	f.chains[url] = nil
	if own == nil || hasStaticRules(url) {
		return nil, nil, false
	}
	for name := range extension.GetRouterFactories() {
		r, known := chain[name]
		_, cached := r.(router.CacheAccessor)
		switch {
		case name == extensionName || name == constant.TagRouterFactoryKey:
		case !known || cached:
			return nil, nil, false
		case r != nil:
			other = append(other, r)
		}
	}
	slices.SortStableFunc(other, func(a, b router.PriorityRouter) int { return cmp.Compare(a.Priority(), b.Priority()) })
	return own, other, true
}

// hasStaticRules reports whether the program configured routing rules for the reference itself.
func hasStaticRules(url *common.URL) bool {
	for _, u := range []*common.URL{url, url.SubURL} {
		if u == nil {
			continue
		}
		if v, ok := u.GetAttribute(constant.RoutersConfigKey); ok {
			rules, known := v.([]*global.RouterConfig)
			return !known || len(rules) > 0
		}
	}
	return false
}

// clusterNames are the names of dubbo-go's cluster strategies for the instances of one registry.
var clusterNames = []string{
	constant.ClusterKeyAvailable, constant.ClusterKeyBroadcast, constant.ClusterKeyFailback, constant.ClusterKeyFailfast, constant.ClusterKeyFailover,
	constant.ClusterKeyFailsafe, constant.ClusterKeyForking, constant.ClusterKeyZoneAware, constant.ClusterKeyAdaptiveService,
}

// installShortcut puts a shortcut under each of dubbo-go's clusters that is linked into the program,
// unless [EnvShortcut] has turned it off.
func (f *routerFactory) installShortcut(isEnabled bool) {
	if !isEnabled {
		f.tracer.Client().Logger().Info("bluegreen: the routing shortcut is disabled; each call runs dubbo-go's full router chain", "variable", EnvShortcut)
		return
	}
	for _, name := range clusterNames {
		if c, err := extension.GetCluster(name); err == nil {
			short := &shortcutCluster{c, f}
			extension.SetCluster(name, func() cluster.Cluster { return short })
		}
	}
}
