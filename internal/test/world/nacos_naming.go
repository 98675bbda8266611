package world

import (
	"cmp"
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

const (
	registryLag     = 500 * ms        // until a change of instances is readable and pushed
	listRepeatDelay = 6 * time.Second // until Nacos repeats a lost push of instances
)

// namingProxy is a model of one connection to the registry.
type namingProxy struct {
	*link
	onPush       func(*model.Service)
	wanted       map[key][]model.Instance // the client repeats them after a reconnect
	registered   map[key][]model.Instance // on the server
	isSubscribed map[key]bool
}

func serviceKey(group, service string) key {
	return key{cmp.Or(group, constant.DEFAULT_GROUP), service}
}

func (s *nacosServer) newNamingProxy(contextPath string, onPush func(*model.Service)) *namingProxy {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := &namingProxy{
		link: s.links[contextPath], onPush: onPush,
		wanted: map[key][]model.Instance{}, registered: map[key][]model.Instance{}, isSubscribed: map[key]bool{},
	}
	s.namingProxies = append(s.namingProxies, p)
	return p
}

// refreshListSoon merges the changes of a service for a moment, and then pushes its list. It needs the
// lock of the server, like the other unexported methods in this file.
func (s *nacosServer) refreshListSoon(k key) {
	if s.isListStale[k] {
		return
	}
	s.isListStale[k] = true
	s.after(registryLag, func() {
		s.isListStale[k], s.lists[k] = false, nil
		for _, p := range s.namingProxies {
			s.lists[k] = append(s.lists[k], p.registered[k]...)
			p.push(k)
		}
	})
}

// service returns the enabled instances of a cluster; "": of all.
func (s *nacosServer) service(k key, cluster string) *model.Service {
	isHidden := func(in model.Instance) bool { return !in.Enable || cluster != "" && in.ClusterName != cluster }
	return &model.Service{
		GroupName: k.group, Name: k.name, LastRefTime: uint64(time.Now().UnixNano()), Hosts: slices.DeleteFunc(slices.Clone(s.lists[k]), isHidden),
	}
}

func (p *namingProxy) push(k key) {
	if !p.isSubscribed[k] {
		return
	}
	delay := p.server.pushDelay(listRepeatDelay)
	if p.lags.Load() > 0 {
		delay = listRepeatDelay
	}
	p.server.after(delay, func() {
		if p.isUp.Load() && p.isSubscribed[k] {
			go p.onPush(p.server.service(k, ""))
		}
	})
}

func (p *namingProxy) dropInstances() {
	for k := range p.registered {
		p.server.refreshListSoon(k)
	}
	clear(p.registered)
}

// redo repeats the registrations and subscriptions after a reconnect.
func (p *namingProxy) redo() {
	for k, instances := range p.wanted {
		p.registered[k] = instances
		p.server.refreshListSoon(k)
	}
	for k := range p.isSubscribed {
		p.server.after(registryLag, func() { p.push(k) })
	}
}

func (p *namingProxy) BatchRegisterInstance(service, group string, instances []model.Instance) (bool, error) {
	k := serviceKey(group, service)
	instances = slices.Clone(instances)
	for i := range instances { // reports have the address of the real machine
		instances[i].Ip, instances[i].ServiceName = p.ip, k.group+"@@"+service
	}
	withLock(&p.server.mu, func() { p.wanted[k] = instances })
	err := p.request(func() error {
		p.registered[k] = instances
		p.server.refreshListSoon(k)
		return nil
	})
	return err == nil, err
}

func (p *namingProxy) RegisterInstance(service, group string, in model.Instance) (bool, error) {
	return p.BatchRegisterInstance(service, group, []model.Instance{in})
}

func (p *namingProxy) DeregisterInstance(service, group string, _ model.Instance) (bool, error) {
	return p.BatchRegisterInstance(service, group, nil)
}

func (p *namingProxy) GetServiceList(_, _ uint32, group, _ string, _ *model.ExpressionSelector) (model.ServiceList, error) {
	names := []string{}
	err := p.request(func() error {
		for k := range p.server.lists {
			if k == serviceKey(group, k.name) {
				names = append(names, k.name)
			}
		}
		return nil
	})
	return model.ServiceList{Count: int64(len(names)), Doms: names}, err
}

func (p *namingProxy) QueryInstancesOfService(service, group, cluster string, _ int, _ bool) (s *model.Service, err error) {
	err = p.request(func() error { s = p.server.service(serviceKey(group, service), cluster); return nil })
	return s, err
}

func (p *namingProxy) Subscribe(service, group, _ string) (s model.Service, err error) {
	k := serviceKey(group, service)
	withLock(&p.server.mu, func() { p.isSubscribed[k] = true })
	err = p.request(func() error { s = *p.server.service(k, ""); return nil })
	return s, err
}

func (p *namingProxy) Unsubscribe(service, group, _ string) error {
	withLock(&p.server.mu, func() { delete(p.isSubscribed, serviceKey(group, service)) })
	return nil
}

func (p *namingProxy) ServerHealthy() bool { return p.isUp.Load() }

func (p *namingProxy) CloseClient() {
	withLock(&p.server.mu, func() {
		p.dropInstances()
		clear(p.isSubscribed)
		p.server.namingProxies = without(p.server.namingProxies, p)
	})
}
