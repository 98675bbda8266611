package rpc

import (
	"slices"
	"sync"
	"sync/atomic"

	"dubbo.apache.org/dubbo-go/v3/cluster/cluster"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
)

// clusterList is a list whose entries are clusters instead of instances. Each cluster has its own
// directory and router. They are the registries of a caller with several registries, or the groups
// of a reference to several groups.
type clusterList struct {
	invokers   []base.Invoker
	routers    []*colorRouter // by position; nil: unknown
	mergeCache atomic.Pointer[mergedClusters]
}

// mergedClusters holds the instances behind all clusters together, for one set of their views.
type mergedClusters struct {
	clusters       []base.Invoker
	views          []*view.View[base.Invoker] // by position; nil: nothing known
	view           *view.View[base.Invoker]
	clustersByList sync.Map // clusters that contain instances of a list of the view, by the address of its first element
}

// clusterListFromInvokers returns the clusters in a list, with their routers. It returns nil if the entries are
// instances.
func (f *routerFactory) clusterListFromInvokers(invokers []base.Invoker, classify func(base.Invoker) view.Class) *clusterList {
	cs := &clusterList{invokers: invokers, routers: make([]*colorRouter, len(invokers))}
	found := false
	for i, x := range invokers {
		if _, ok := x.(*cluster.InterceptorInvoker); ok {
			cs.routers[i] = f.routerOfCluster(x.GetURL(), classify)
			found = found || cs.routers[i] != nil
		}
	}
	if !found {
		return nil
	}
	return cs
}

// pick returns those of the given clusters that an attempt of the call may go to, because they have
// a suitable instance. It evaluates the instances of all clusters together. The call therefore goes
// to a cluster that has the decided colour or the lane, before it falls back to other instances.
// The router of each cluster then decides with its own instances.
//
// Without a call (c is nil), every instance outside lanes is suitable.
func (cs *clusterList) pick(c *route.Call, invokers []base.Invoker) []base.Invoker {
	m := cs.currentMergedClusters(invokers)
	p := view.Picked[base.Invoker]{Instances: m.view.Baseline()}
	if c != nil {
		p = route.Pick(c, m.view)
	}
	switch {
	case p.Decision.Refused:
		return nil
	case p.Service == "" && len(p.Instances) == len(m.view.All()):
		return invokers
	case len(p.Instances) == 0: // all instances are in lanes
		return nil
	}
	if found := m.clustersWithInstances(p.Instances); len(found) > 0 {
		return found
	}
	return invokers
}

// clustersWithInstances returns the clusters that contain at least one of the instances. The instances must be a
// list of the view.
func (m *mergedClusters) clustersWithInstances(instances []base.Invoker) (found []base.Invoker) {
	if len(instances) == 0 {
		return nil
	}
	if known, ok := m.clustersByList.Load(&instances[0]); ok {
		found, _ = known.([]base.Invoker)
		return found
	}
	wanted := make(map[base.Invoker]bool, len(instances))
	for _, x := range instances {
		wanted[x] = true
	}
	for i, v := range m.views {
		if v != nil && slices.ContainsFunc(v.All(), func(x base.Invoker) bool { return wanted[x] }) {
			found = append(found, m.clusters[i])
		}
	}
	m.clustersByList.Store(&instances[0], found)
	return found
}

// currentMergedClusters returns the merged instances of the clusters. It merges them once per change, and in
// every call if another router has excluded clusters.
func (cs *clusterList) currentMergedClusters(invokers []base.Invoker) *mergedClusters {
	if !slices.Equal(invokers, cs.invokers) {
		return cs.merge(invokers)
	}
	if m := cs.mergeCache.Load(); m != nil && cs.isUpToDate(m) {
		return m
	}
	m := cs.merge(cs.invokers)
	cs.mergeCache.Store(m)
	return m
}

func (cs *clusterList) isUpToDate(m *mergedClusters) bool {
	for i, r := range cs.routers {
		if r != nil && r.view() != m.views[i] {
			return false
		}
	}
	return true
}

func (cs *clusterList) merge(invokers []base.Invoker) *mergedClusters {
	m := &mergedClusters{clusters: invokers, views: make([]*view.View[base.Invoker], len(invokers))}
	var all []base.Invoker
	for i, x := range invokers {
		at := slices.Index(cs.invokers, x)
		if at < 0 || cs.routers[at] == nil {
			continue
		}
		v := cs.routers[at].view()
		if v == nil {
			continue
		}
		m.views[i] = v
		all = append(all, v.All()...)
	}
	m.view = view.New(all, m.classOf)
	return m
}

// classOf returns the class that the cluster's own router gives to an instance.
func (m *mergedClusters) classOf(x base.Invoker) (class view.Class) {
	for _, v := range m.views {
		if v != nil && class == (view.Class{}) {
			class = v.ClassOf(x)
		}
	}
	return class
}

// setParent sets r as the router that chooses among the routers of the registries.
func (cs *clusterList) setParent(r *colorRouter) {
	for _, below := range cs.routers {
		if below != nil && below.url.SubURL != nil && below != r {
			below.parent.Store(r)
		}
	}
}
