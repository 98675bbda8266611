// Package naming provides a connection to the registry of Nacos that sends a request for each read.
// It uses the layer below the naming client of nacos-sdk-go. The naming client returns cached lists
// instead of current ones, and opens a UDP port on all interfaces for servers of version 1.
package naming

import (
	"context"
	"fmt"
	"slices"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client/naming_cache"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client/naming_grpc"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/http_agent"
	"github.com/nacos-group/nacos-sdk-go/v2/common/nacos_server"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/util"

	_ "github.com/bluegreen-go/bluegreen/internal/nacos/nacosdns" // for all clients of Nacos in the process
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

// Client is one connection. It repeats a request after temporary refusals, see [refusal.Retry], and returns
// other refusals as errors. Its methods may be called concurrently.
type Client struct {
	Proxy
	serviceInfoCache *naming_cache.ServiceInfoHolder // contains the pushed lists
	namespace        string
	ctx              context.Context // ends with Close
	cancel           context.CancelFunc
	reconnectGate    reconnectGate
}

// Open connects to the registry. It may wait for the server. It returns an error while an address
// server lists no servers.
func Open(servers []constant.ServerConfig, client constant.ClientConfig) (*Client, error) {
	if err := CheckEndpoint(servers, client); err != nil {
		return nil, err
	}
	if client.NamespaceId == "" {
		client.NamespaceId = constant.DEFAULT_NAMESPACE_ID
	}
	ctx, cancel := context.WithCancel(context.Background())
	holder := naming_cache.NewServiceInfoHolder(client.NamespaceId, client.CacheDir, client.UpdateCacheWhenEmpty, client.NotLoadCacheAtStart)
	holder.Close() // see StopCacheFiles
	if OpenSimulated != nil {
		return &Client{Proxy: OpenSimulated(client, holder.ProcessService), serviceInfoCache: holder, namespace: client.NamespaceId, ctx: ctx, cancel: cancel}, nil
	}
	agent := &http_agent.HttpAgent{TlsConfig: client.TLSCfg}
	header := map[string][]string{"Client-Version": {constant.CLIENT_VERSION}, "User-Agent": {constant.CLIENT_VERSION}, "Request-Module": {"Naming"}}
	server, err := nacos_server.NewNacosServer(ctx, servers, client, agent, client.TimeoutMs, client.Endpoint, header)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("nacos: %w", err)
	}
	proxy, err := naming_grpc.NewNamingGrpcProxy(ctx, client, server, holder)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("nacos: %w", err)
	}
	AwaitFirstConnect(proxy)
	c := &Client{Proxy: proxy, serviceInfoCache: holder, namespace: client.NamespaceId, ctx: ctx, cancel: cancel}
	if s := senderOf(proxy); s != nil {
		c.Proxy = s
	}
	return c, nil
}

// RegisterInstance replaces the instances of a service on this connection with one instance.
func (c *Client) RegisterInstance(service, group string, instance model.Instance) (bool, error) {
	return c.write(func() (bool, error) { return c.Proxy.RegisterInstance(service, group, instance) })
}

// BatchRegisterInstance replaces the instances of a service on this connection.
func (c *Client) BatchRegisterInstance(service, group string, instances []model.Instance) (bool, error) {
	return c.write(func() (bool, error) { return c.Proxy.BatchRegisterInstance(service, group, instances) })
}

// DeregisterInstance removes the instances of a service on this connection.
func (c *Client) DeregisterInstance(service, group string, instance model.Instance) (bool, error) {
	return c.write(func() (bool, error) { return c.Proxy.DeregisterInstance(service, group, instance) })
}

// write returns false only together with an error.
func (c *Client) write(request func() (bool, error)) (bool, error) {
	err := refusal.OfWrite(refusal.Retry(c.ctx, request))
	return err == nil, err
}

// Instances requests the enabled instances of a service from the server. An empty group is the
// default group.
func (c *Client) Instances(group, service string) ([]model.Instance, error) {
	return c.InstancesIn(group, service, "")
}

// InstancesIn is like [Client.Instances] for one cluster of the service; "": all clusters.
func (c *Client) InstancesIn(group, service, cluster string) ([]model.Instance, error) {
	if group == "" {
		group = constant.DEFAULT_GROUP
	}
	info, err := refusal.Retry(c.ctx, func() (*model.Service, error) { return c.QueryInstancesOfService(service, group, cluster, 0, false) })
	if err != nil {
		return nil, err
	}
	if info.Name == "" { // every list contains the name of its service, a refusal does not
		return nil, textInstancesUnlisted.NewError(service, refusal.ErrUnexplained)
	}
	return info.Hosts, nil
}

const pageSize = 500 // names of services per request

// Services requests the names of all services in a group from the server, and returns them sorted.
// The list still contains a service for some time after its last instance has left.
func (c *Client) Services(group string) ([]string, error) {
	var names []string
	for page, seen := uint32(1), int64(0); ; page++ {
		list, err := refusal.Retry(c.ctx, func() (model.ServiceList, error) {
			return c.GetServiceList(page, pageSize, group, c.namespace, &model.ExpressionSelector{})
		})
		if err != nil {
			return nil, err
		}
		if list.Doms == nil { // an empty list is not nil, but that of a refusal is
			return nil, textServicesUnlisted.NewError(group, refusal.ErrUnexplained)
		}
		names = append(names, list.Doms...)
		seen += int64(len(list.Doms))
		if len(list.Doms) == 0 || seen >= list.Count {
			slices.Sort(names)
			return slices.Compact(names), nil
		}
	}
}

// Follow calls changed, from any goroutine, when the instances of a service may have changed, until
// stop is called. Pushes can be lost or merged, so the caller must request the current instances
// itself.
func (c *Client) Follow(group, service string, changed func()) (stop func(), err error) {
	full := util.GetGroupName(service, group)
	pushed := func([]model.Instance, error) { changed() }
	callback := naming_cache.NewSubscribeCallbackFuncWrapper(naming_cache.NewClusterSelector(nil), &pushed)
	c.serviceInfoCache.RegisterCallback(full, "", callback)
	info, err := refusal.Retry(c.ctx, func() (model.Service, error) { return c.Subscribe(service, group, "") })
	if err == nil && info.Name == "" {
		err = textSubscribeFailed.NewError(service, refusal.ErrUnexplained)
	}
	if err != nil {
		c.serviceInfoCache.DeregisterCallback(full, "", callback)
		return nil, err
	}
	return func() {
		c.serviceInfoCache.DeregisterCallback(full, "", callback)
		if !c.serviceInfoCache.IsSubscribed(full, "") {
			_ = c.Unsubscribe(service, group, "")
		}
	}, nil
}

// Close ends the connection. It may hang if the server is unreachable.
func (c *Client) Close() {
	c.reconnectGate.close()
	c.CloseClient()
	c.cancel()
}
