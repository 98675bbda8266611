// Package namingtest provides a Nacos client for tests, as programs without the SDK use it.
package namingtest

import (
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
)

// Open connects to a server until the test ends.
func Open(t testing.TB, host string, port uint64) naming_client.INamingClient {
	t.Helper()
	client, err := clients.NewNamingClient(vo.NacosClientParam{
		ServerConfigs: []constant.ServerConfig{*constant.NewServerConfig(host, port)},
		ClientConfig: constant.NewClientConfig(constant.WithTimeoutMs(5000), constant.WithNotLoadCacheAtStart(true), constant.WithUsername(login.User), constant.WithPassword(login.Password),
			constant.WithUpdateCacheWhenEmpty(true), constant.WithCacheDir(tempdir.New(t)), constant.WithLogDir(tempdir.New(t)), constant.WithLogLevel("error")),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.CloseClient)
	naming.AwaitFirstConnect(client)
	return client
}

// Subscribe subscribes to a service. It retries, because a client refuses subscriptions while it
// reconnects. The callback may receive a list more than once.
func Subscribe(t testing.TB, client naming_client.INamingClient, param *vo.SubscribeParam) {
	t.Helper()
	eventually.NoError(t, "subscribe to "+param.ServiceName, func() error { return client.Subscribe(param) })
}
