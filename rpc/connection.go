package rpc

import (
	"context"
	"fmt"
	"slices"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	gostnacos "github.com/dubbogo/gost/database/kv/nacos"
	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	nacosconstant "github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/nacosprobe"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/rpc/internal/private"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// connection is the SDK's naming client for one address and namespace. dubbo-go takes its naming clients from a pool,
// by a name that also depends on the credentials and the kind of discovery. So one connection can have several names.
type connection struct {
	registry Registry
	servers  []nacosconstant.ServerConfig
	config   nacosconstant.ClientConfig

	naming   *registry.Naming
	forDubbo naming_client.INamingClient // naming with the workarounds
	plain    naming_client.INamingClient // stays in the pool when the adapter leaves
	names    []string                    // in the pool
}

// connect creates the connection of a registry, and puts it into the pool for dubbo-go's registry at url.
func (in *Installed) connect(r Registry, url *common.URL, opts []registry.Option) error {
	c := &connection{registry: r}
	if err := c.open(in, poolNameOf(url), opts); err != nil {
		return fmt.Errorf("rpc: registry %s: %w", r.Address, err)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.connections = append(in.connections, c)
	if in.registrationBlockedErr != nil {
		c.naming.Refuse(in.registrationBlockedErr)
	}
	return nil
}

// connectionOf returns nil if the SDK has no connection to the registry.
func (in *Installed) connectionOf(r Registry) *connection {
	in.mu.Lock()
	defer in.mu.Unlock()
	if i := slices.IndexFunc(in.connections, func(c *connection) bool { return c.registry.isSame(r) }); i >= 0 {
		return in.connections[i]
	}
	return nil
}

// isInOutage reports whether the connection to a registry is down. It sends no request.
func (in *Installed) isInOutage() bool {
	return slices.ContainsFunc(in.Naming(), func(n *registry.Naming) bool { return !n.ServerHealthy() })
}

func (c *connection) open(in *Installed, name string, opts []registry.Option) error {
	address, err := c.registry.address()
	if err != nil {
		return err
	}
	if c.servers, c.config, err = c.registry.config(address); err != nil {
		return err
	}
	if err := awaitAddressServer(in.tracer.Client().Logger(), func() error { return naming.CheckEndpoint(c.servers, c.config) }); err != nil {
		return err
	}
	// An unknown name must not give the connection of one registry to another.
	entry, err := gostnacos.NewNacosNamingClient(name, name != "", c.servers, c.config)
	if err != nil {
		return err
	}
	c.plain = entry.Client()
	own := c.plain
	if in.isInTest { // the next test must not get the subscriptions and the lists of this one
		config := c.config
		if own, err = clients.NewNamingClient(vo.NacosClientParam{ClientConfig: &config, ServerConfigs: c.servers}); err != nil {
			return err
		}
		in.onUninstall(own.CloseClient)
	}
	c.decorate(in, own, opts)
	c.occupy(in, entry, name, c.plain)
	return nil
}

// decorate makes the registrations of a client of nacos-sdk-go follow the rules.
func (c *connection) decorate(in *Installed, own naming_client.INamingClient, opts []registry.Option) {
	client, cfg := in.tracer.Client(), c.config
	naming.StopCacheFiles(own)
	inner := naming.ExposeRefusals(own)
	reader := registry.WithReader(func() (registry.Reader, error) {
		r, err := naming.Open(c.servers, cfg)
		if err == nil {
			r.ReconnectOnlyWhenPeerConnected(func() bool { return naming.IsConnected(inner) })
		}
		return r, err
	})
	probe := nacosprobe.New(nacosprobe.Target{Servers: c.servers, TLS: cfg.TLSCfg, Username: cfg.Username, Password: cfg.Password})
	client.OnShutdown(sdk.StopClients, "registry "+c.registry.Address, func(context.Context) error { probe.Close(); return nil })
	c.naming = registry.Decorate(diagnosingClient{inner, c.registry.Address, probe}, client, append([]registry.Option{registry.WithServers(c.servers, cfg), reader}, opts...)...)
	c.forDubbo = workaround.HideOutages(namingClient{
		Naming: c.naming, classifier: &in.routers.classifier, rejectSimplifiedRegistry: in.rejectSimplifiedRegistry, weight: in.providerWeight,
		queue: &in.registrations, bypass: &in.bypass,
	}, client.Logger())
}

// share puts the connection into the pool for a further registry of dubbo-go. Calls must not overlap.
func (c *connection) share(in *Installed, url *common.URL) error {
	name := poolNameOf(url)
	if name == "" || slices.Contains(c.names, name) {
		return nil
	}
	if existing, err := gostnacos.NewNacosNamingClient(name, true, nil, nacosconstant.ClientConfig{}); err == nil { // without servers, it creates none
		c.occupy(in, existing, name, existing.Client())
		return nil
	}
	entry, err := gostnacos.NewNacosNamingClient(name, true, c.servers, c.config)
	if err != nil {
		return fmt.Errorf("rpc: registry %s: %w", c.registry.Address, err)
	}
	entry.Client().CloseClient() // the pool creates no entry without a client
	c.occupy(in, entry, name, c.plain)
	return nil
}

// occupy makes an entry of the pool return the connection. It returns successor after the adapter has left.
func (c *connection) occupy(in *Installed, entry *gostnacos.NacosNamingClient, name string, successor naming_client.INamingClient) {
	c.names = append(c.names, name)
	entry.SetClient(c.forDubbo)
	in.onUninstall(func() { entry.SetClient(successor) })
}

// poolNameOf returns the name under which dubbo-go looks for the naming client of a registry, or "". It converts the
// URL as dubbo-go does. By application, that drops the path and reads the access key from other parameters.
func poolNameOf(registryURL *common.URL) string {
	url := registryURL.Clone()
	url.SetParam(constant.NacosNamespaceID, url.GetParam(constant.RegistryNamespaceKey, ""))
	url.SetParam(constant.NacosUsername, url.Username)
	url.SetParam(constant.NacosPassword, url.Password)
	if url.Protocol == constant.ServiceRegistryProtocol {
		url.Path = ""
	} else {
		url.SetParam(constant.NacosAccessKey, url.GetParam(constant.RegistryAccessKey, ""))
		url.SetParam(constant.NacosSecretKey, url.GetParam(constant.RegistrySecretKey, ""))
	}
	return private.PoolName(url)
}
