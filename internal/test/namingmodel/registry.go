// Package namingmodel is a model of the registry of Nacos and of the naming client of nacos-sdk-go, for tests on a
// virtual clock. A test chooses delays, lost pushes and outages with a [Link]. All methods may be called concurrently.
package namingmodel

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// Registry is the server, with one namespace. The zero value is an empty one.
type Registry struct {
	// Lag is how long the server collects the changes of a service before they are readable and pushed.
	Lag time.Duration

	mu          sync.Mutex // also guards the connections
	services    map[serviceKey]*service
	lastRefTime uint64
}

type serviceKey struct{ group, name string }

func keyOf(group, name string) serviceKey {
	return serviceKey{cmp.Or(group, constant.DEFAULT_GROUP), name}
}

type service struct {
	serviceKey
	records     []record
	edits       map[string]*edit // by IP address
	all         []model.Instance // the instances that the admin API returns
	listed      []model.Instance // the enabled instances that reads return
	isStale     bool             // a refresh of listed is pending
	subscribers []*Conn
}

// record has the instances that one connection has registered for a service.
type record struct {
	owner     *Conn // nil for those of [Registry.Put]
	instances []model.Instance
}

// Put replaces the instances of a service in the default group that belong to no connection.
func (r *Registry) Put(name string, instances ...model.Instance) {
	r.write(keyOf("", name), record{instances: instances})
}

// List returns the enabled instances of a service in the default group.
func (r *Registry) List(name string) []model.Instance { return r.read(keyOf("", name)).Hosts }

// Clear removes all instances without a push, as a restart of the server does.
func (r *Registry) Clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.services {
		s.records = nil
		s.all = nil
		s.listed = nil
	}
}

// serviceOf returns a service, which it creates if necessary. It needs the lock.
func (r *Registry) serviceOf(k serviceKey) *service {
	if r.services == nil {
		r.services = map[serviceKey]*service{}
	}
	if r.services[k] == nil {
		r.services[k] = &service{serviceKey: k}
	}
	return r.services[k]
}

func (r *Registry) read(k serviceKey) model.Service {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastRefTime = max(r.lastRefTime+1, uint64(time.Now().UnixNano()))
	return model.Service{GroupName: k.group, Name: k.name, LastRefTime: r.lastRefTime, Hosts: slices.Clone(r.serviceOf(k).listed)}
}

func (r *Registry) write(k serviceKey, next record) {
	r.mu.Lock()
	s := r.serviceOf(k)
	if i := slices.IndexFunc(s.records, func(old record) bool { return old.owner == next.owner }); i >= 0 {
		s.records[i] = next
	} else {
		s.records = append(s.records, next)
	}
	r.mu.Unlock()
	r.scheduleRefresh(s)
}

// scheduleRefresh makes a change of a service readable after the lag.
func (r *Registry) scheduleRefresh(s *service) {
	r.mu.Lock()
	wasStale := s.isStale
	s.isStale = true
	r.mu.Unlock()
	if r.Lag == 0 {
		r.refresh(s)
	} else if !wasStale {
		time.AfterFunc(r.Lag, func() { r.refresh(s) })
	}
}

// refresh makes the records of a service readable, and pushes its list.
func (r *Registry) refresh(s *service) {
	r.mu.Lock()
	s.isStale = false
	s.all = nil
	for _, rec := range s.records {
		s.all = append(s.all, rec.instances...)
	}
	s.applyEdits(s.all)
	s.listed = slices.DeleteFunc(slices.Clone(s.all), func(in model.Instance) bool { return !in.Enable })
	subscribers := slices.Clone(s.subscribers)
	r.mu.Unlock()
	for _, c := range subscribers {
		c.push(s.serviceKey)
	}
}

// inClusters returns the instances of some clusters. Without a cluster it returns all.
func inClusters(instances []model.Instance, clusters ...string) []model.Instance {
	if cmp.Or(clusters...) == "" {
		return instances
	}
	return slices.DeleteFunc(slices.Clone(instances), func(in model.Instance) bool { return !slices.Contains(clusters, in.ClusterName) })
}
