package naming

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client/naming_cache"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/util"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
)

var (
	errClosed     = errors.New("the naming client is closed")
	errNoServers  = errors.New("client not connected: the address server lists no Nacos servers")
	errPersistent = errors.New("this naming client registers only ephemeral instances")
	errNoInstance = errors.New("the service has no healthy instance")
)

// OpenCaching returns a client with the interface of nacos-sdk-go's naming client, which opens no port. It answers reads
// from the lists that Nacos pushes. It returns each refusal as an error, and does not repeat the request. It has no
// persistent instances, because those need the library's HTTP layer, which opens the UDP port.
//
// OpenCaching may wait for the server. While an address server lists no servers, the client behaves as in an outage.
func OpenCaching(servers []constant.ServerConfig, client constant.ClientConfig) naming_client.INamingClient {
	c := &cachingClient{attempt.Lazy[*Client]{
		Open:  func() (*Client, error) { return Open(slices.Clone(servers), client) },
		Close: (*Client).Close, ClosedErr: errClosed,
	}}
	_, _ = c.lazy.Get(context.Background()) // each later call tries again
	return c
}

type cachingClient struct{ lazy attempt.Lazy[*Client] }

// connection does not wait for an address server.
func (c *cachingClient) connection() (*Client, error) {
	if connection, ok := c.lazy.GetIfReady(); ok {
		return connection, nil
	}
	return nil, cmp.Or(c.lazy.Start(), errNoServers)
}

func groupOrDefault(group string) string { return cmp.Or(group, constant.DEFAULT_GROUP) }

func instanceOf(p vo.RegisterInstanceParam) model.Instance {
	if p.Metadata == nil {
		p.Metadata = map[string]string{}
	}
	return model.Instance{
		Ip: p.Ip, Port: p.Port, Metadata: p.Metadata, ClusterName: p.ClusterName,
		Healthy: p.Healthy, Enable: p.Enable, Weight: p.Weight, Ephemeral: p.Ephemeral,
	}
}

// write sends a request about instances.
func (c *cachingClient) write(request func(Proxy) (bool, error), instances ...model.Instance) (bool, error) {
	if slices.ContainsFunc(instances, func(in model.Instance) bool { return !in.Ephemeral }) {
		return false, errPersistent
	}
	connection, err := c.connection()
	if err != nil {
		return false, err
	}
	return request(connection.Proxy)
}

func (c *cachingClient) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	in := instanceOf(p)
	return c.write(func(to Proxy) (bool, error) {
		return to.RegisterInstance(p.ServiceName, groupOrDefault(p.GroupName), in)
	}, in)
}

func (c *cachingClient) UpdateInstance(p vo.UpdateInstanceParam) (bool, error) {
	return c.RegisterInstance(vo.RegisterInstanceParam(p))
}

func (c *cachingClient) BatchRegisterInstance(p vo.BatchRegisterInstanceParam) (bool, error) {
	var all []model.Instance
	for _, in := range p.Instances {
		all = append(all, instanceOf(in))
	}
	return c.write(func(to Proxy) (bool, error) {
		return to.BatchRegisterInstance(p.ServiceName, groupOrDefault(p.GroupName), all)
	}, all...)
}

func (c *cachingClient) DeregisterInstance(p vo.DeregisterInstanceParam) (bool, error) {
	in := model.Instance{Ip: p.Ip, Port: p.Port, ClusterName: p.Cluster, Ephemeral: p.Ephemeral}
	return c.write(func(to Proxy) (bool, error) {
		return to.DeregisterInstance(p.ServiceName, groupOrDefault(p.GroupName), in)
	}, in)
}

// GetService subscribes to the service at the first call.
func (c *cachingClient) GetService(p vo.GetServiceParam) (model.Service, error) {
	connection, err := c.connection()
	if err != nil {
		return model.Service{}, err
	}
	group := groupOrDefault(p.GroupName)
	list, isStored := connection.serviceInfoCache.GetServiceInfo(p.ServiceName, group, "")
	if !isStored {
		list, err = connection.subscribeAndStore(p.ServiceName, group)
	}
	list.Clusters, list.Hosts = strings.Join(p.Clusters, ","), naming_cache.NewClusterSelector(p.Clusters).SelectInstance(&list)
	return list, err
}

func (c *Client) subscribeAndStore(service, group string) (model.Service, error) {
	list, err := c.Subscribe(service, group, "")
	if err == nil {
		c.serviceInfoCache.ProcessService(&list)
	}
	return list, err
}

func (c *cachingClient) SelectAllInstances(p vo.SelectAllInstancesParam) ([]model.Instance, error) {
	list, err := c.GetService(vo.GetServiceParam(p))
	return list.Hosts, err
}

func (c *cachingClient) SelectInstances(p vo.SelectInstancesParam) ([]model.Instance, error) {
	all, err := c.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: p.ServiceName, GroupName: p.GroupName, Clusters: p.Clusters})
	return slices.DeleteFunc(slices.Clone(all), func(in model.Instance) bool { return in.Healthy != p.HealthyOnly || !in.Enable || in.Weight <= 0 }), err
}

// SelectOneHealthyInstance draws an instance by weight.
func (c *cachingClient) SelectOneHealthyInstance(p vo.SelectOneHealthInstanceParam) (*model.Instance, error) {
	all, err := c.SelectInstances(vo.SelectInstancesParam{ServiceName: p.ServiceName, GroupName: p.GroupName, Clusters: p.Clusters, HealthyOnly: true})
	if len(all) == 0 {
		return nil, cmp.Or(err, errNoInstance)
	}
	drawn, total := 0, 0.0
	for i, in := range all {
		if total += in.Weight; rand.Float64()*total < in.Weight {
			drawn = i
		}
	}
	return &all[drawn], nil
}

// callbackOf returns the callback of a subscription. The cache identifies it by its address in p.
func callbackOf(p *vo.SubscribeParam) *naming_cache.SubscribeCallbackFuncWrapper {
	return naming_cache.NewSubscribeCallbackFuncWrapper(naming_cache.NewClusterSelector(p.Clusters), &p.SubscribeCallback)
}

// Subscribe sends no request if the client has a subscription to the service, and its list.
func (c *cachingClient) Subscribe(p *vo.SubscribeParam) error {
	p.GroupName = groupOrDefault(p.GroupName)
	connection, err := c.connection()
	if err != nil {
		return err
	}
	lists, name := connection.serviceInfoCache, util.GetGroupName(p.ServiceName, p.GroupName)
	_, isStored := lists.GetServiceInfo(p.ServiceName, p.GroupName, "")
	isSubscribed := isStored && lists.IsSubscribed(name, "")
	lists.RegisterCallback(name, "", callbackOf(p))
	if !isSubscribed {
		_, err = connection.subscribeAndStore(p.ServiceName, p.GroupName)
	}
	return err
}

func (c *cachingClient) Unsubscribe(p *vo.SubscribeParam) error {
	connection, err := c.connection()
	if err != nil {
		return err
	}
	group := groupOrDefault(p.GroupName)
	lists, name := connection.serviceInfoCache, util.GetGroupName(p.ServiceName, group)
	if lists.DeregisterCallback(name, "", callbackOf(p)); lists.IsSubscribed(name, "") {
		return nil
	}
	lists.StopUpdateIfContain(name, "")
	return connection.Unsubscribe(p.ServiceName, group, "")
}

func (c *cachingClient) GetAllServicesInfo(p vo.GetAllServiceInfoParam) (model.ServiceList, error) {
	connection, err := c.connection()
	if err != nil {
		return model.ServiceList{}, err
	}
	return connection.GetServiceList(p.PageNo, p.PageSize, groupOrDefault(p.GroupName), cmp.Or(p.NameSpace, connection.namespace), &model.ExpressionSelector{})
}

// ServerHealthy sends no request to Nacos.
func (c *cachingClient) ServerHealthy() bool {
	connection, err := c.connection()
	return err == nil && IsConnected(connection.Proxy)
}

// maxCloseTime is the longest wait for a client that hangs while it closes.
const maxCloseTime = 2 * time.Second

func (c *cachingClient) CloseClient() {
	ctx, cancel := context.WithTimeout(context.Background(), maxCloseTime)
	defer cancel()
	_ = c.lazy.Shutdown(ctx) // it then continues in the background
}
