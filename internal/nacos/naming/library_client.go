package naming

import (
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client/naming_proxy"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/util"

	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
)

// ExposeRefusals returns a client that shares the connection and the lists of one from
// clients.NewNamingClient. Its requests wait for the login, and return each refusal as an error that package
// refusal has classified. For other clients, and with an unknown version of nacos-sdk-go, it returns its argument.
func ExposeRefusals(client naming_client.INamingClient) naming_client.INamingClient {
	original, isFromLibrary := client.(*naming_client.NamingClient)
	if !isFromLibrary {
		return client
	}
	s := senderOf(original)
	if s == nil {
		return client
	}
	return private.WithProxy(original, func(library naming_proxy.INamingProxy) naming_proxy.INamingProxy {
		return clientProxy{Proxy: s, sender: s, library: library}
	})
}

// clientProxy is the layer below a naming client. It leaves persistent instances, which use the HTTP
// port, to the library.
type clientProxy struct {
	Proxy
	sender  *sender
	library naming_proxy.INamingProxy
}

func (p clientProxy) proxyFor(instance model.Instance) Proxy {
	if instance.Ephemeral {
		return p.sender
	}
	return p.library
}

func (p clientProxy) RegisterInstance(service, group string, instance model.Instance) (bool, error) {
	return p.proxyFor(instance).RegisterInstance(service, group, instance)
}

func (p clientProxy) DeregisterInstance(service, group string, instance model.Instance) (bool, error) {
	return p.proxyFor(instance).DeregisterInstance(service, group, instance)
}

// Subscribe returns the stored list of an existing subscription, and otherwise subscribes.
func (p clientProxy) Subscribe(service, group, clusters string) (model.Service, error) {
	if list, isStored := p.sender.Lists.GetServiceInfo(service, group, clusters); isStored && p.sender.IsSubscribed(service, group, clusters) {
		return list, nil
	}
	list, err := p.sender.Subscribe(service, group, clusters)
	if err == nil {
		p.sender.Lists.ProcessService(&list)
	}
	return list, err
}

func (p clientProxy) IsSubscribed(service, group, clusters string) bool {
	return p.sender.IsSubscribed(service, group, clusters)
}

func (p clientProxy) Unsubscribe(service, group, clusters string) error {
	p.sender.Lists.StopUpdateIfContain(util.GetGroupName(service, group), clusters)
	return p.sender.Unsubscribe(service, group, clusters)
}

func (p clientProxy) ServerHealthy() bool { return p.library.ServerHealthy() }
