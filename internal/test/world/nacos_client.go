package world

import (
	"maps"
	"reflect"
	"slices"
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

// namingClient is a model of the naming client of nacos-sdk-go: a connection, and the lists that it has received.
type namingClient struct {
	naming_client.INamingClient // nil: the product calls only the methods below
	proxy                       *namingProxy

	mu          sync.Mutex
	services    map[key]model.Service
	subscribers map[key][]*vo.SubscribeParam
}

func (s *nacosServer) newNamingClient(contextPath string) *namingClient {
	c := &namingClient{services: map[key]model.Service{}, subscribers: map[key][]*vo.SubscribeParam{}}
	c.proxy = s.newNamingProxy(contextPath, c.receive)
	return c
}

// receive stores a list unless it is outdated, and delivers it if it has changed.
func (c *namingClient) receive(s *model.Service) {
	var subscribers []*vo.SubscribeParam
	withLock(&c.mu, func() {
		k := serviceKey(s.GroupName, s.Name)
		old, isKnown := c.services[k]
		if old.LastRefTime >= s.LastRefTime {
			return
		}
		if c.services[k] = *s; !isKnown || !reflect.DeepEqual(old.Hosts, s.Hosts) {
			subscribers = slices.Clone(c.subscribers[k])
		}
	})
	for _, p := range subscribers {
		p.SubscribeCallback(s.Hosts, nil)
	}
}

func (c *namingClient) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	return c.BatchRegisterInstance(vo.BatchRegisterInstanceParam{ServiceName: p.ServiceName, GroupName: p.GroupName, Instances: []vo.RegisterInstanceParam{p}})
}

func (c *namingClient) BatchRegisterInstance(batch vo.BatchRegisterInstanceParam) (bool, error) {
	var instances []model.Instance
	for _, p := range batch.Instances {
		instances = append(instances, model.Instance{
			Port: p.Port, Weight: p.Weight, Enable: p.Enable, Healthy: true, Ephemeral: true, ClusterName: p.ClusterName, Metadata: maps.Clone(p.Metadata),
		})
	}
	c.proxy.server.world.judge.onRegistration(c.proxy.link, batch.ServiceName)
	return c.proxy.BatchRegisterInstance(batch.ServiceName, batch.GroupName, instances)
}

func (c *namingClient) DeregisterInstance(p vo.DeregisterInstanceParam) (bool, error) {
	return c.proxy.DeregisterInstance(p.ServiceName, p.GroupName, model.Instance{})
}

func (c *namingClient) Subscribe(p *vo.SubscribeParam) error {
	k := serviceKey(p.GroupName, p.ServiceName)
	withLock(&c.mu, func() { c.subscribers[k] = append(without(c.subscribers[k], p), p) })
	_, err := c.GetService(vo.GetServiceParam{GroupName: p.GroupName, ServiceName: p.ServiceName})
	return err
}

func (c *namingClient) Unsubscribe(p *vo.SubscribeParam) error {
	k := serviceKey(p.GroupName, p.ServiceName)
	withLock(&c.mu, func() { c.subscribers[k] = without(c.subscribers[k], p) })
	return nil
}

// GetService returns the stored list. If there is none, it subscribes.
func (c *namingClient) GetService(p vo.GetServiceParam) (s model.Service, err error) {
	if withLock(&c.mu, func() { s = c.services[serviceKey(p.GroupName, p.ServiceName)] }); s.Name != "" {
		return s, nil
	}
	if s, err = c.proxy.Subscribe(p.ServiceName, p.GroupName, ""); err == nil {
		c.receive(&s)
	}
	return s, err
}

func (c *namingClient) SelectAllInstances(p vo.SelectAllInstancesParam) ([]model.Instance, error) {
	s, err := c.GetService(vo.GetServiceParam{GroupName: p.GroupName, ServiceName: p.ServiceName})
	return s.Hosts, err
}

func (c *namingClient) ServerHealthy() bool { return c.proxy.ServerHealthy() }
func (c *namingClient) CloseClient()        { c.proxy.CloseClient() }
