package directory

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/libraryclient"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// rulesNamespace is the state of a namespace whose rights the test changes.
type rulesNamespace struct{ access, refusals, writes atomic.Int64 }

type restrictedClient struct {
	naming_client.INamingClient
	*rulesNamespace
}

func (c restrictedClient) GetService(p vo.GetServiceParam) (model.Service, error) {
	switch access(c.access.Load()) {
	case accessUnknown:
		return model.Service{}, errors.New("client not connected")
	case accessRefused:
		c.refusals.Add(1)
		return model.Service{}, nil
	default:
		return c.INamingClient.GetService(p)
	}
}

func (c restrictedClient) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	c.writes.Add(1)
	return c.INamingClient.RegisterInstance(p)
}

func TestCopyWaitsUntilNacosAllowsIt(t *testing.T) {
	tier.Processes(t)
	t.Setenv(envNamespace, "services")
	t.Setenv(envCopy, "true")
	namespace, open := &rulesNamespace{}, libraryclient.NewNaming
	t.Cleanup(func() { libraryclient.NewNaming = open })
	libraryclient.NewNaming = func(p vo.NacosClientParam) (naming_client.INamingClient, error) {
		client, err := open(p)
		if p.ClientConfig.NamespaceId == "release" {
			client = restrictedClient{client, namespace}
		}
		return client, err
	}
	start(t, devstack.RunT(t).Addr(), sdk.Blue).register(t, GRPC, "127.0.0.1:1")
	namespace.access.Store(int64(accessRefused))
	eventually.True(t, "the process has asked again", func() bool { return namespace.refusals.Load()+namespace.writes.Load() > 0 })
	if n := namespace.writes.Load(); n > 0 {
		t.Fatalf("got %d registrations without the right, want none", n)
	}
	namespace.access.Store(int64(accessAllowed))
	eventually.True(t, "the copy is registered", func() bool { return namespace.writes.Load() > 0 })
}
