package sim

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/registry/route"
	"github.com/bluegreen-go/bluegreen/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// registryServer is a model of the registry. It contains records by service and process, and
// notifies subscriptions late. A lost notification is repeated later.
type registryServer struct {
	sim     *simulation
	mu      sync.Mutex
	records map[string]map[string]vo.RegisterInstanceParam // by service and boot ID
	owners  map[string]*process                            // by boot ID
	subs    map[string][]*subscription
	version int
}

func newRegistryServer(w *simulation) *registryServer {
	return &registryServer{
		sim: w, records: map[string]map[string]vo.RegisterInstanceParam{}, owners: map[string]*process{},
		subs: map[string][]*subscription{},
	}
}

// instance is one process of a service in the list of a caller.
type instance struct {
	process *process
	service string
	color   sdk.Color
}

func classify(i instance) view.Class {
	return view.Class{Service: i.service, Color: i.color, Version: i.process.id.Version}
}

// subscription is the list of one service in one caller.
type subscription struct {
	process *process
	service string
	list    route.List[instance]

	mu      sync.Mutex
	version int
	weights map[instance]float64
}

type snapshot struct {
	version   int
	instances []instance
	weights   map[instance]float64
}

// enabledInstances returns the enabled instances of a service. The caller holds the lock.
func (r *registryServer) enabledInstances(service string) snapshot {
	s := snapshot{version: r.version, weights: map[instance]float64{}}
	for _, boot := range slices.Sorted(maps.Keys(r.records[service])) {
		param := r.records[service][boot]
		if !param.Enable {
			continue
		}
		color, _ := sdk.ParseColor(param.Metadata[registry.KeyColor])
		i := instance{r.owners[boot], param.Metadata[registry.KeyService], color}
		s.instances = append(s.instances, i)
		s.weights[i] = param.Weight
	}
	return s
}

func (r *registryServer) put(p *process, param vo.RegisterInstanceParam) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.records[param.ServiceName] == nil {
		r.records[param.ServiceName] = map[string]vo.RegisterInstanceParam{}
	}
	r.version++
	r.owners[p.id.Boot] = p
	before, was := r.records[param.ServiceName][p.id.Boot]
	r.records[param.ServiceName][p.id.Boot] = param
	r.sim.checker.onRegistryWrite(p, before, param, was, len(r.enabledInstances(param.ServiceName).instances))
	r.notify(param.ServiceName)
}

func (r *registryServer) remove(p *process, service string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.records[service][p.id.Boot]; !ok {
		return
	}
	r.version++
	delete(r.records[service], p.id.Boot)
	r.notify(service)
}

// notify notifies the subscribers of a service. The caller holds the lock.
func (r *registryServer) notify(service string) {
	now := r.enabledInstances(service)
	for _, s := range r.subs[service] {
		if r.sim.cfg.losesMessages && s.process.random("lost view", r.sim.cfg.limits.pushesPerLoss) == 0 {
			time.AfterFunc(60*tick+s.process.delay("heal", 60), func() { r.updateSubscription(s) })
			continue
		}
		time.AfterFunc(s.process.viewDelay(service), func() { s.set(now) })
	}
}

// updateSubscription updates a subscription to the current state.
func (r *registryServer) updateSubscription(s *subscription) {
	r.mu.Lock()
	now := r.enabledInstances(s.service)
	r.mu.Unlock()
	s.set(now)
}

func (r *registryServer) subscribe(p *process, service string) *subscription {
	s := &subscription{process: p, service: service, version: -1}
	r.mu.Lock()
	r.subs[service] = append(r.subs[service], s)
	r.mu.Unlock()
	r.updateSubscription(s)
	return s
}

func (r *registryServer) unsubscribe(p *process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for service := range r.subs {
		r.subs[service] = slices.DeleteFunc(r.subs[service], func(s *subscription) bool { return s.process == p })
	}
}

func (s *subscription) set(now snapshot) {
	if s.process.isDisconnected.Load() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.version <= s.version {
		return
	}
	s.version, s.weights = now.version, now.weights
	s.list.Set(now.instances, classify)
	if s.process.client != nil {
		s.process.client.Recheck()
	}
}

// weight returns the weight of an instance in the list.
func (s *subscription) weight(i instance) float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.weights[i]
}

// naming is the registry client of one process.
type naming struct {
	naming_client.INamingClient
	process *process
}

// RegisterInstance implements naming_client.INamingClient.
func (n naming) RegisterInstance(param vo.RegisterInstanceParam) (bool, error) {
	if n.process.isDisconnected.Load() {
		return false, errDisconnected
	}
	if n.process.sim.cfg.disabled.disabledFirstRegistration && !n.process.hasRules.Load() {
		param.Enable = true
	}
	n.process.sim.registry.put(n.process, param)
	return true, nil
}

// DeregisterInstance implements naming_client.INamingClient.
func (n naming) DeregisterInstance(param vo.DeregisterInstanceParam) (bool, error) {
	if n.process.isDisconnected.Load() {
		return false, errDisconnected
	}
	n.process.sim.registry.remove(n.process, param.ServiceName)
	return true, nil
}

// SelectAllInstances implements naming_client.INamingClient. It reads the current state, and its
// answer is delayed.
func (n naming) SelectAllInstances(param vo.SelectAllInstancesParam) ([]model.Instance, error) {
	if n.process.isDisconnected.Load() {
		return nil, errDisconnected
	}
	r := n.process.sim.registry
	r.mu.Lock()
	var list []model.Instance
	for _, rec := range r.records[param.ServiceName] {
		if rec.Enable {
			list = append(list, model.Instance{
				Ip: rec.Ip, Port: rec.Port, Weight: rec.Weight, Enable: true, Healthy: true, Metadata: rec.Metadata,
			})
		}
	}
	r.mu.Unlock()
	time.Sleep(n.process.checkDelay())
	return list, nil
}

// GetService implements naming_client.INamingClient.
func (n naming) GetService(p vo.GetServiceParam) (model.Service, error) {
	return model.Service{Name: p.ServiceName}, nil
}

// ServerHealthy implements naming_client.INamingClient.
func (n naming) ServerHealthy() bool { return !n.process.isDisconnected.Load() }

// Unsubscribe implements naming_client.INamingClient.
func (naming) Unsubscribe(*vo.SubscribeParam) error { return nil }

// CloseClient implements naming_client.INamingClient.
func (naming) CloseClient() {}
